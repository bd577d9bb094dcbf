// What the kernel takes of a replicated write, and nothing else: three members and their callers that make the
// store's system calls, with as many bytes, and look at none of them. There is no parsing, no checksum, no state and no
// checkpoint. A call is answered where it was taken, when two members have written and synced it; the third is spare.
//
// usage: floor FOLDER SECONDS CALLED CONNECTIONS DEPTH REQUEST LOGGED ANSWER
//
// CALLED members have callers, the leader first. The last three are bytes of one call. Prints a line of JSON.
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { MEMBERS = 3, LEADER = 0, SPARE = 2, MOST_CALLS = 1024, MOST_BYTES = 512, BLOCK = 4096, SEGMENT = 32 << 20 };
// What epoll tells of: a connection by its number, or one of these.
enum { PEER = MOST_CALLS, BELL = PEER + MEMBERS };

// A place in the log: how many calls of each member lie before it.
typedef struct {
    long of[MEMBERS];
} Place;

// From the leader: how far the log goes, and is committed. To it: what was taken, and how far the log is durable.
typedef struct {
    Place end, safe;
    long payload;
} Message;

typedef struct {
    int socket;
    Message told, heard, coming;
    // Bytes of `coming` and its payload that are here.
    long got;
} Peer;

static long seconds, called, connections, depth, request, logged, answer;
static _Alignas(BLOCK) char output[2 * MOST_CALLS * MOST_BYTES], input[MOST_CALLS * MOST_BYTES];
// Both ends of each connection, and the bytes of a frame that has come in part.
static int lines[MOST_CALLS][2], links[MEMBERS][2];
static long partial[MOST_CALLS];

#define must(call) ({ long result = (call); if (result < 0) err(1, #call); result; })

static double now(clockid_t clock) {
    struct timespec time;
    must(clock_gettime(clock, &time));
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void join(int ends[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    int door = must(socket(AF_INET, SOCK_STREAM, 0)), yes = 1;
    must(bind(door, &address, size));
    must(listen(door, 1));
    must(getsockname(door, &address, &size));
    ends[0] = must(socket(AF_INET, SOCK_STREAM, 0));
    must(connect(ends[0], &address, size));
    ends[1] = must(accept(door, NULL, NULL));
    for (int end = 0; end < 2; end++) must(setsockopt(ends[end], IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes));
    close(door);
}

static void watch(int poll, int file, int name) {
    must(epoll_ctl(poll, EPOLL_CTL_ADD, file, &(struct epoll_event){EPOLLIN, {.u32 = name}}));
}

// Hands `take` the name of each file that has input.
static void await(int poll, void take(int name)) {
    static struct epoll_event events[BELL + 1];
    int count = epoll_wait(poll, events, BELL + 1, -1);
    if (count < 0 && errno != EINTR) err(1, "epoll_wait");
    for (int index = 0; index < count; index++) take(events[index].data.u32);
}

// How many frames of this size have become whole.
static long read_frames(int line, int end, long size) {
    long bytes = partial[line] + must(read(lines[line][end], input, sizeof input));
    partial[line] = bytes % size;
    return bytes / size;
}

// A member

static int me, segment, bell;
static sem_t work;
static Peer peers[MEMBERS];
static Place end, writing, durable;
// On which connection each call came that is not answered.
static int waiters[MOST_CALLS];
static long taken, answered;

static long calls(Place place) { return place.of[0] + place.of[1] + place.of[2]; }
static Place earlier(Place one, Place other) { return calls(one) < calls(other) ? one : other; }
static Place later(Place one, Place other) { return calls(one) < calls(other) ? other : one; }
static bool is_peer(int other) { return (me == LEADER) != (other == LEADER); }

// True once in 4 ms: so often a spare member writes its log, and hears of it when nobody calls there.
static bool is_due(void) {
    static double due;
    if (now(CLOCK_MONOTONIC) < due) return false;
    due = now(CLOCK_MONOTONIC) + 0.004;
    return true;
}

static void write_log(void) {
    long offset = calls(durable) * logged % (SEGMENT - sizeof output), kept = offset % BLOCK;
    long bytes = MIN(roundup(kept + (calls(writing) - calls(durable)) * logged, BLOCK), (long)sizeof output);
    must(pwrite(segment, output, bytes, offset - kept));
    must(fdatasync(segment));
}

static void *log_thread(void *unused) {
    while (true) {
        must(sem_wait(&work));
        write_log();
        must(eventfd_write(bell, 1));
    }
}

static void hear(Peer *peer) {
    const long head = sizeof(Message), count = must(read(peer->socket, input, sizeof input));
    for (long at = 0, step; at < count; at += step) {
        step = MIN(count - at, head + (peer->got < head ? 0 : peer->coming.payload) - peer->got);
        if (peer->got < head) memcpy((char *)&peer->coming + peer->got, input + at, step);
        peer->got += step;
        if (peer->got < head || peer->got < head + peer->coming.payload) continue;
        peer->heard = peer->coming;
        peer->got = 0;
    }
}

static void take_input(int name) {
    if (name == BELL) {
        must(eventfd_read(bell, &(eventfd_t){0}));
        durable = writing;
    } else if (name >= PEER) {
        hear(&peers[name - PEER]);
    } else {
        for (long count = read_frames(name, 1, request); count > 0; count--) waiters[taken++ % MOST_CALLS] = name;
    }
}

// Says what is new to it, if there are calls or it `waits` for `safe`.
static void tell(Peer *peer, Place end, Place safe, bool waits) {
    long payload = MIN((calls(end) - calls(peer->told.end)) * logged, (long)sizeof output);
    if (payload == 0 && !waits) return;
    peer->told = (Message){end, safe, payload};
    struct iovec parts[] = {{&peer->told, sizeof(Message)}, {output, payload}};
    must(writev(peer->socket, parts, 2));
}

// These two return what is committed.
static Place lead(void) {
    Place one = peers[1].heard.safe, other = peers[2].heard.safe;
    Place committed = later(earlier(one, other), earlier(later(one, other), durable));
    end = (Place){{taken, calls(peers[1].heard.end), calls(peers[2].heard.end)}};
    for (int to = 1; to < MEMBERS; to++) {
        if (to == SPARE && called <= SPARE && !is_due()) continue;
        tell(&peers[to], end, committed, committed.of[to] > peers[to].told.safe.of[to]);
    }
    return committed;
}

static Place follow(void) {
    Peer *leader = &peers[LEADER];
    end = leader->heard.end;
    tell(leader, (Place){{taken}}, durable, calls(durable) > calls(leader->told.safe));
    return leader->heard.safe;
}

static void speak(void) {
    long committed = (me == LEADER ? lead() : follow()).of[me];
    while (answered < committed) {
        long first = answered, line = waiters[first % MOST_CALLS];
        while (answered < committed && waiters[answered % MOST_CALLS] == line) answered++;
        must(write(lines[line][1], output, (answered - first) * answer));
    }
}

static void end_turn(void) {
    speak();
    if (calls(writing) > calls(durable) || calls(writing) == calls(end)) return;
    if (me == SPARE && called > SPARE && !is_due()) return;
    writing = end;
    // As in the store, a lone call is not worth waking a thread.
    if (connections * depth > 1) return (void)must(sem_post(&work));
    write_log();
    durable = writing;
    speak();
}

static void be_member(void) {
    must(prctl(PR_SET_PDEATHSIG, SIGKILL));
    int poll = must(epoll_create1(0));
    for (int line = 0; line < connections; line++)
        if (line % called == me) watch(poll, lines[line][1], line);
    for (int other = 0; other < MEMBERS; other++) {
        if (!is_peer(other)) continue;
        peers[other].socket = links[MAX(me, other)][me == LEADER];
        watch(poll, peers[other].socket, PEER + other);
    }
    bell = must(eventfd(0, 0));
    watch(poll, bell, BELL);
    must(sem_init(&work, 0, 0));
    if (pthread_create(&(pthread_t){0}, NULL, log_thread, NULL) != 0) errx(1, "no thread for the log");
    while (true) {
        await(poll, take_input);
        end_turn();
    }
}

// A file without a name, all of whose blocks are there.
static int make_segment(const char *folder) {
    int file = must(open(folder, O_TMPFILE | O_RDWR, 0600));
    fcntl(file, F_SETFL, O_DIRECT);
    for (long at = 0; at < SEGMENT; at += sizeof output) must(pwrite(file, output, sizeof output, at));
    must(fsync(file));
    return file;
}

// The callers

static long answers;
static clockid_t clocks[MEMBERS];

static void ask_again(int line) {
    long count = read_frames(line, 0, answer);
    answers += count;
    must(write(lines[line][0], output, count * request));
}

static double members_cpu(void) { return now(clocks[0]) + now(clocks[1]) + now(clocks[2]); }

static void be_callers(void) {
    int poll = must(epoll_create1(0));
    for (int line = 0; line < connections; line++) {
        watch(poll, lines[line][0], line);
        must(write(lines[line][0], output, depth * request));
    }
    for (double warm = now(CLOCK_MONOTONIC) + 1; now(CLOCK_MONOTONIC) < warm;) await(poll, ask_again);
    double start = now(CLOCK_MONOTONIC), theirs = members_cpu(), own = now(CLOCK_PROCESS_CPUTIME_ID);
    for (answers = 0; now(CLOCK_MONOTONIC) < start + seconds;) await(poll, ask_again);
    printf("{\"rate\": %.0f, \"server_us\": %.3f, \"client_us\": %.3f}\n", answers / (now(CLOCK_MONOTONIC) - start),
           1e6 * (members_cpu() - theirs) / answers, 1e6 * (now(CLOCK_PROCESS_CPUTIME_ID) - own) / answers);
}

static long number(const char *word, long most) {
    long value = atol(word);
    if (value < 1 || value > most) errx(2, "'%s' is not a number from 1 to %ld", word, most);
    return value;
}

int main(int count, char **words) {
    if (count != 9) errx(2, "usage: floor FOLDER SECONDS CALLED CONNECTIONS DEPTH REQUEST LOGGED ANSWER");
    seconds = number(words[2], 3600);
    called = number(words[3], MEMBERS);
    connections = number(words[4], MOST_CALLS);
    depth = number(words[5], MOST_CALLS / connections);
    request = number(words[6], MOST_BYTES);
    logged = number(words[7], MOST_BYTES);
    answer = number(words[8], MOST_BYTES);
    // Nobody here notices a member that is gone.
    alarm(seconds + 60);
    for (size_t at = 0; at < sizeof output; at++) output[at] = random();
    for (int line = 0; line < connections; line++) join(lines[line]);
    for (int follower = 1; follower < MEMBERS; follower++) join(links[follower]);
    for (me = 0; me < MEMBERS; me++) {
        segment = make_segment(words[1]);
        pid_t member = must(fork());
        if (member == 0) be_member();
        if (clock_getcpuclockid(member, &clocks[me]) != 0) errx(1, "a member has no clock");
    }
    be_callers();
}
