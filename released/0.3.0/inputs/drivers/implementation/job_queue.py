"""The system under test: a queue that leases jobs to workers. It knows nothing of Counterpoint."""


class JobQueue:
    def __init__(self, workers):
        self.pending = set()
        self.running = {worker: [] for worker in workers}
        self.done = set()

    def submit(self, job):
        self.pending.add(job)

    def claim(self, worker):
        """Leases a pending job to the worker. The queue decides which one."""
        job = max(self.pending)
        self.pending.remove(job)
        self.running[worker].append(job)
        return job

    def finish(self, worker):
        """Completes the worker's oldest job."""
        self.done.add(self.running[worker].pop(0))

    def disconnect(self, worker):
        """Returns the jobs of a lost worker to the queue."""
        self.pending.update(self.running[worker])
        self.running[worker] = []


class LossyJobQueue(JobQueue):
    """A faulty queue, which assumes that a worker has at most one job."""

    def disconnect(self, worker):
        self.pending.update(self.running[worker][:1])
        self.running[worker] = []
