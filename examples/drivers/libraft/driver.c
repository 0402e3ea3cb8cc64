/*
 * A Counterpoint driver for one node of Canonical's Raft library, version 0.15.
 *
 * The library does all of its I/O through struct raft_io. This driver implements that
 * interface with a disk in memory, a frozen clock, and messages as JSON.
 */
#include <jansson.h>
#include <raft.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The most log entries, disk writes or messages. Searches stay far below it. */
#define CAPACITY 256

/* With --slow-disk, an append completes only when the timer "disk" fires. */
static bool slow_disk;

static struct raft node;
static raft_io_tick_cb tick;
static raft_io_recv_cb receive;

/* The lists of the next reply. */
static json_t *sent, *answers;

static void die(const char *message) {
  fprintf(stderr, "libraft driver: %s\n", message);
  exit(1);
}

static size_t next_slot(size_t *count) {
  if (*count == CAPACITY) die("too many entries; increase CAPACITY");
  return (*count)++;
}

static bool equal(const char *a, const char *b) { return strcmp(a, b) == 0; }

static json_int_t get_integer(json_t *object, const char *name) {
  return json_integer_value(json_object_get(object, name));
}

static const char *get_string(json_t *object, const char *name) {
  return json_string_value(json_object_get(object, name));
}

/* Counterpoint numbers nodes from 0, and the library from 1. */
static raft_id id_of(json_int_t number) { return number + 1; }
static json_int_t number_of(raft_id id) { return id - 1; }

/* ---- Memory. A crashed node frees nothing, so "start" resets an arena instead. ---- */

static _Alignas(16) char arena[1 << 24];
static size_t arena_used;

static void *allocate(size_t size) {
  void *block = arena + arena_used;
  arena_used += (size / 16 + 1) * 16;
  if (arena_used > sizeof arena) die("out of memory");
  return memset(block, 0, size);
}

static void *copy(const void *source, size_t size) { return memmove(allocate(size), source, size); }

static void *heap_malloc(void *data, size_t size) { return allocate(size); }
static void *heap_calloc(void *data, size_t count, size_t size) { return allocate(count * size); }
static void heap_free(void *data, void *block) {}

/* The copy may read beyond the old block, but stays within the arena. */
static void *heap_realloc(void *data, void *block, size_t size) {
  return block ? copy(block, size) : allocate(size);
}

static struct raft_heap heap = {
    .malloc = heap_malloc, .calloc = heap_calloc, .realloc = heap_realloc, .free = heap_free};

/* ---- Failures. This replaces glibc's handler, so a failed assertion becomes a reply. ---- */

static jmp_buf on_failure;
static char failure[300];

void __assert_fail(const char *condition, const char *file, unsigned line, const char *function) {
  snprintf(failure, sizeof failure, "%s: assertion %s", function, condition);
  longjmp(on_failure, 1);
}

/* ---- The disk, which is all that survives a restart. ---- */

static struct {
  raft_id id;
  raft_term term;
  raft_id vote;
  struct raft_entry log[CAPACITY];
  size_t length;
} disk;

/* Appends and truncations reach the disk in order. */
static struct disk_write {
  struct raft_io_append *request; /* NULL for a truncation */
  const struct raft_entry *entries;
  size_t count; /* the entries to append, or to keep */
} writes[CAPACITY];
static size_t writes_queued, writes_done;

static bool is_writing(void) { return writes_done < writes_queued; }

static void finish_write(void) {
  struct disk_write write = writes[writes_done++];
  if (write.request == NULL) {
    disk.length = write.count;
    return;
  }
  for (size_t i = 0; i < write.count; i++) disk.log[next_slot(&disk.length)] = write.entries[i];
  write.request->cb(write.request, 0);
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *vote,
                   struct raft_snapshot **snapshot, raft_index *first, struct raft_entry **entries,
                   size_t *count) {
  *term = disk.term;
  *vote = disk.vote;
  *snapshot = NULL;
  *first = 1;
  *entries = copy(disk.log, disk.length * sizeof *disk.log);
  *count = disk.length;
  return 0;
}

static int io_set_term(struct raft_io *io, raft_term term) {
  disk.term = term;
  disk.vote = 0;
  return 0;
}

static int io_set_vote(struct raft_io *io, raft_id vote) {
  disk.vote = vote;
  return 0;
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned count, raft_io_append_cb cb) {
  request->cb = cb;
  writes[next_slot(&writes_queued)] = (struct disk_write){request, entries, count};
  return 0;
}

static int io_truncate(struct raft_io *io, raft_index first_removed) {
  writes[next_slot(&writes_queued)] = (struct disk_write){.count = first_removed - 1};
  return 0;
}

/* ---- Messages. The field "wire" holds everything but the kind and the term. ---- */

static json_t *encode_entries(const struct raft_entry *entries, unsigned count) {
  json_t *list = json_array();
  for (const struct raft_entry *entry = entries; entry < entries + count; entry++) {
    char hex[2 * entry->buf.len + 1];
    hex[0] = '\0';
    for (size_t i = 0; i < entry->buf.len; i++)
      sprintf(hex + 2 * i, "%02x", ((uint8_t *)entry->buf.base)[i]);
    json_array_append_new(list, json_pack("[Iis]", entry->term, entry->type, hex));
  }
  return list;
}

static struct raft_entry *decode_entries(json_t *list) {
  if (json_array_size(list) == 0) return NULL;
  struct raft_entry *entries = allocate(json_array_size(list) * sizeof *entries);
  for (size_t i = 0; i < json_array_size(list); i++) {
    json_int_t term, type;
    const char *hex;
    json_unpack(json_array_get(list, i), "[IIs]", &term, &type, &hex);
    size_t size = strlen(hex) / 2;
    uint8_t *bytes = allocate(size);
    for (size_t j = 0; j < size; j++) sscanf(hex + 2 * j, "%2hhx", &bytes[j]);
    entries[i] = (struct raft_entry){term, type, {bytes, size}, .batch = entries};
  }
  return entries;
}

static json_t *encode_message(const struct raft_message *message) {
  switch (message->type) {
  case RAFT_IO_REQUEST_VOTE: {
    const struct raft_request_vote *m = &message->request_vote;
    return json_pack("{ss sI s[II]}", "kind", "requestVote", "term", m->term, "wire",
                     m->last_log_index, m->last_log_term);
  }
  case RAFT_IO_REQUEST_VOTE_RESULT: {
    const struct raft_request_vote_result *m = &message->request_vote_result;
    return json_pack("{ss sI sb}", "kind", "requestVoteResult", "term", m->term, "ok",
                     m->vote_granted);
  }
  case RAFT_IO_APPEND_ENTRIES: {
    const struct raft_append_entries *m = &message->append_entries;
    return json_pack("{ss sI si s[IIIo]}", "kind", "appendEntries", "term", m->term, "entries",
                     m->n_entries, "wire", m->prev_log_index, m->prev_log_term, m->leader_commit,
                     encode_entries(m->entries, m->n_entries));
  }
  case RAFT_IO_APPEND_ENTRIES_RESULT: {
    const struct raft_append_entries_result *m = &message->append_entries_result;
    return json_pack("{ss sI sb s[II]}", "kind", "appendEntriesResult", "term", m->term, "ok",
                     m->rejected == 0, "wire", m->rejected, m->last_log_index);
  }
  }
  die("snapshots and leadership transfers are not supported");
  return NULL;
}

static struct raft_message decode_message(raft_id from, json_t *json) {
  const char *kind = get_string(json, "kind");
  raft_term term = get_integer(json, "term");
  json_t *wire = json_object_get(json, "wire");
  struct raft_message message = {.server_id = from, .server_address = "peer"};
  if (equal(kind, "requestVote")) {
    struct raft_request_vote m = {.term = term, .candidate_id = from};
    json_unpack(wire, "[II]", &m.last_log_index, &m.last_log_term);
    message.type = RAFT_IO_REQUEST_VOTE;
    message.request_vote = m;
  } else if (equal(kind, "requestVoteResult")) {
    struct raft_request_vote_result m = {.term = term, .pre_vote = raft_tribool_false};
    m.vote_granted = json_is_true(json_object_get(json, "ok"));
    message.type = RAFT_IO_REQUEST_VOTE_RESULT;
    message.request_vote_result = m;
  } else if (equal(kind, "appendEntries")) {
    struct raft_append_entries m = {.term = term};
    json_t *entries;
    json_unpack(wire, "[IIIo]", &m.prev_log_index, &m.prev_log_term, &m.leader_commit, &entries);
    m.entries = decode_entries(entries);
    m.n_entries = json_array_size(entries);
    message.type = RAFT_IO_APPEND_ENTRIES;
    message.append_entries = m;
  } else {
    struct raft_append_entries_result m = {.term = term};
    json_unpack(wire, "[II]", &m.rejected, &m.last_log_index);
    message.type = RAFT_IO_APPEND_ENTRIES_RESULT;
    message.append_entries_result = m;
  }
  return message;
}

/* The library expects a send to complete after io_send has returned. */
static struct raft_io_send *sends[CAPACITY];
static size_t sends_queued;

static int io_send(struct raft_io *io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb cb) {
  json_array_append_new(sent, json_pack("{sI so}", "to", number_of(message->server_id), "message",
                                        encode_message(message)));
  request->cb = cb;
  sends[next_slot(&sends_queued)] = request;
  return 0;
}

/* ---- The node. Its clock is frozen; a timer fires when its start is moved to time 0. ---- */

static raft_time io_time(struct raft_io *io) { return 1000000; }
static int io_random(struct raft_io *io, int min, int max) { return min; }
static int io_init(struct raft_io *io, raft_id id, const char *address) { return 0; }

static int io_start(struct raft_io *io, unsigned interval, raft_io_tick_cb on_tick,
                    raft_io_recv_cb on_receive) {
  tick = on_tick;
  receive = on_receive;
  return 0;
}

/* The driver accepts no reads, so the state machine needs no state. */
static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *command, void **result) {
  return 0;
}

/* The IDs of the writes that the library has yet to answer. */
static json_t *waiting;

static void boot(void) {
  static struct raft_fsm fsm = {.version = 1, .apply = fsm_apply};
  static struct raft_io io = {
      .version = 1,
      .init = io_init,
      .load = io_load,
      .start = io_start,
      .set_term = io_set_term,
      .set_vote = io_set_vote,
      .send = io_send,
      .append = io_append,
      .truncate = io_truncate,
      .time = io_time,
      .random = io_random,
  };
  writes_queued = writes_done = sends_queued = 0;
  json_array_clear(waiting);
  memset(&node, 0, sizeof node);
  if (raft_init(&node, &io, &fsm, disk.id, "self") || raft_start(&node)) die(raft_errmsg(&node));
}

static void add_voter(struct raft_configuration *voters, json_int_t number) {
  char address[24];
  sprintf(address, "%lld", number);
  raft_configuration_add(voters, id_of(number), address, RAFT_VOTER);
}

/* Formats the disk as raft_bootstrap would: entry 1 of term 1 is the first configuration. */
static void format_disk(json_t *input) {
  arena_used = 0;
  json_t *members = json_object_get(json_object_get(input, "config"), "members");
  size_t count = members ? json_array_size(members) : (size_t)get_integer(input, "nodes");
  struct raft_configuration voters;
  raft_configuration_init(&voters);
  for (size_t i = 0; i < count; i++)
    add_voter(&voters, members ? json_integer_value(json_array_get(members, i)) : (json_int_t)i);
  disk.id = id_of(get_integer(input, "node"));
  disk.term = 1;
  disk.vote = 0;
  disk.length = 1;
  disk.log[0] = (struct raft_entry){.term = 1, .type = RAFT_CHANGE};
  raft_configuration_encode(&voters, &disk.log[0].buf);
}

static void fire(const char *timer) {
  if (equal(timer, "disk")) {
    finish_write();
  } else if (equal(timer, "election")) {
    node.election_timer_start = 0;
    tick(node.io);
  } else {
    for (unsigned i = 0; i < node.configuration.n; i++) node.leader_state.progress[i].last_send = 0;
    tick(node.io);
  }
}

/* Returns the position of a number in a JSON array, or -1. */
static int find(json_t *array, json_int_t number) {
  for (size_t i = 0; i < json_array_size(array); i++)
    if (json_integer_value(json_array_get(array, i)) == number) return i;
  return -1;
}

static void answer(json_int_t id, const char *outcome) {
  json_array_remove(waiting, find(waiting, id));
  json_array_append_new(answers, json_pack("{sI ss}", "id", id, "outcome", outcome));
}

/* After an error, such as a lost leadership, the entry may still be committed. */
static void on_applied(struct raft_apply *request, int error, void *result) {
  answer((intptr_t)request->data, error ? "info" : "ok");
}

static void write_value(json_int_t id, json_int_t value) {
  struct raft_buffer command = {copy(&value, sizeof value), sizeof value};
  struct raft_apply *request = allocate(sizeof *request);
  request->data = (void *)(intptr_t)id;
  json_array_append_new(waiting, json_integer(id));
  if (raft_apply(&node, request, &command, 1, on_applied)) answer(id, "fail");
}

/* Removes one voter. The driver refuses other changes, and the library may refuse this one. */
static void change_members(json_t *members) {
  raft_id removed = 0;
  size_t kept = 0;
  for (unsigned i = 0; i < node.configuration.n; i++) {
    raft_id id = node.configuration.servers[i].id;
    if (find(members, number_of(id)) >= 0) kept++;
    else removed = id;
  }
  if (kept == json_array_size(members) && kept + 1 == node.configuration.n)
    raft_remove(&node, allocate(sizeof(struct raft_change)), removed, NULL);
}

static void handle(json_t *input) {
  const char *action = get_string(input, "do");
  if (equal(action, "start")) {
    format_disk(input);
    boot();
  } else if (equal(action, "restart")) {
    boot();
  } else if (equal(action, "receive")) {
    raft_id from = id_of(get_integer(input, "from"));
    struct raft_message message = decode_message(from, json_object_get(input, "message"));
    receive(node.io, &message);
  } else if (equal(action, "timer")) {
    fire(get_string(input, "name"));
  } else if (equal(get_string(input, "f"), "write")) {
    write_value(get_integer(input, "id"), get_integer(input, "value"));
  } else {
    change_members(json_object_get(input, "value"));
  }

  while (is_writing() && !(slow_disk && writes[writes_done].request)) finish_write();
  while (sends_queued > 0) {
    struct raft_io_send *request = sends[--sends_queued];
    if (request->cb) request->cb(request, 0);
  }
}

/* ---- Replies. ---- */

/* Returns the value of a write, or the members of a configuration. */
static json_t *describe_entry(const struct raft_entry *entry) {
  if (entry->type == RAFT_COMMAND) return json_integer(*(json_int_t *)entry->buf.base);
  if (entry->type != RAFT_CHANGE) return json_null();
  /* A version byte and a count are followed by each server's ID, address and role byte.
   * Numbers have 8 bytes, little-endian, and ours fit into the first. */
  const char *bytes = entry->buf.base, *server = bytes + 9;
  json_t *members = json_array();
  for (int i = 0; i < bytes[1]; i++) {
    json_array_append_new(members, json_integer(number_of(server[0])));
    server += 8 + strlen(server + 8) + 2;
  }
  return json_pack("{so}", "members", members);
}

static json_t *describe_state(void) {
  static const char *roles[] = {
      [RAFT_FOLLOWER] = "follower", [RAFT_CANDIDATE] = "candidate", [RAFT_LEADER] = "leader"};
  json_t *log = json_array();
  for (raft_index i = 0; i < raft_last_index(&node); i++) {
    const struct raft_entry *entry = &node.log.entries[(node.log.front + i) % node.log.size];
    json_array_append_new(log, json_pack("[Io]", entry->term, describe_entry(entry)));
  }
  json_t *vote = node.voted_for ? json_integer(number_of(node.voted_for)) : json_null();
  return json_pack("{ss sI so so sI}", "role", roles[node.state], "term", node.current_term, "vote",
                   vote, "log", log, "committed", node.commit_index);
}

/* Returns the hidden state. The effect of a pending write is private to the library, so a
 * node that has one gets no key. */
static json_t *describe_key(void) {
  if (is_writing()) return json_null();
  json_t *key = json_pack("[IIIIIIO]", disk.term, disk.vote, node.last_stored, node.last_applied,
                          node.configuration_index, node.configuration_uncommitted_index, waiting);
  if (node.state == RAFT_FOLLOWER)
    json_array_append_new(key, json_integer(node.follower_state.current_leader.id));
  for (unsigned i = 0; i < node.configuration.n; i++) {
    if (node.state == RAFT_CANDIDATE)
      json_array_append_new(key, json_boolean(node.candidate_state.votes[i]));
    if (node.state == RAFT_LEADER) {
      const struct raft_progress *p = &node.leader_state.progress[i];
      json_array_append_new(
          key, json_pack("[iIIb]", p->state, p->next_index, p->match_index, p->last_send == 0));
    }
  }
  return key;
}

static json_t *describe_reply(void) {
  if (node.state == RAFT_UNAVAILABLE) return json_pack("{ss}", "failed", "the node has shut down");
  json_t *timers = json_pack("[s]", node.state == RAFT_LEADER ? "heartbeat" : "election");
  if (is_writing()) json_array_append_new(timers, json_string("disk"));
  return json_pack("{so sO sO so so}", "state", describe_state(), "sent", sent, "answers", answers,
                   "timers", timers, "key", describe_key());
}

static void print_line(json_t *json) {
  json_dumpf(json, stdout, JSON_COMPACT);
  putchar('\n');
  fflush(stdout);
  json_decref(json);
}

int main(int argc, char **argv) {
  slow_disk = argc == 2 && equal(argv[1], "--slow-disk");
  if (argc > 1 && !slow_disk) die("the only option is --slow-disk");
  sent = json_array();
  answers = json_array();
  waiting = json_array();
  raft_heap_set(&heap);
  print_line(json_pack("{si ss ss s[ss]}", "driver", 2, "name", "libraft", "network", "fifo",
                       "requests", "write", "members"));

  static char *line;
  static size_t size;
  if (setjmp(on_failure)) print_line(json_pack("{ss}", "failed", failure));
  while (getline(&line, &size, stdin) > 0) {
    json_t *input = json_loads(line, 0, NULL);
    if (input == NULL) die("an input is not JSON");
    json_array_clear(sent);
    json_array_clear(answers);
    handle(input);
    print_line(describe_reply());
    json_decref(input);
  }
  return 0;
}
