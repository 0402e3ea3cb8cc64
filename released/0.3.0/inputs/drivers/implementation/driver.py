"""An implementation driver for job_queue.py. Pass --lossy to test the faulty queue."""

import json
import sys
import traceback

from job_queue import JobQueue, LossyJobQueue

Queue = LossyJobQueue if "--lossy" in sys.argv else JobQueue


def reply(message):
    print(json.dumps(message), flush=True)


def observe(queue):
    """Returns the model's variables. Sets are lists in any order."""
    return {"pending": list(queue.pending), "running": queue.running, "done": list(queue.done)}


def main():
    # The model's step is Claim(worker, job), but the queue chooses the job, so only argument 0 is sent.
    reply({"implementation": 1, "name": Queue.__name__, "actions": {"Claim": {"args": [0]}}})
    queue = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if request["do"] == "start":
                queue = Queue(request["state"]["running"].keys())
            else:
                calls = {"Submit": queue.submit, "Claim": queue.claim, "Finish": queue.finish, "Disconnect": queue.disconnect}
                calls[request["action"]](*request["args"])
            reply({"state": observe(queue)})
        except Exception as error:
            traceback.print_exc()
            reply({"failed": repr(error)})


if __name__ == "__main__":
    main()
