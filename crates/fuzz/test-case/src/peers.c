/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a program in a private network, and plays its peers: peers PROGRAM NAME ARGUMENTS
   Each act takes place when all threads of the program wait.

   With -DSTAND_INS, this is the library peers.so, which is loaded into the program. It stands in for
   the other programs that would be started, and for the rights of root. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/capability.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct act {
  enum { LISTEN, ACCEPT, CONNECT, SEND, HANG_UP, TYPE, RUN, END } verb;
  int number;        /* the peer, or the exit status of a program */
  const char *bytes; /* the data, or a struct sockaddr */
  size_t size;
  int type; /* of a socket */
  const char *command;
} acts[] = {
  ACTS
  {END},
};
#define COUNT (sizeof acts / sizeof *acts - 1)
#define has_terminal HAS_TERMINAL
#define is_root IS_ROOT
/* In milliseconds: the time between two looks at the program, and the longest wait for it. */
enum { TICK = 2, PATIENCE = 2000 };

/* Plays the program of an act, which reads a pipe to its end. */
static void stand_in(const struct act *act) {
  char ignored[4096];
  struct stat input;
  if (act->size) write(1, act->bytes, act->size);
  for (int descriptor = 1; descriptor < FD_SETSIZE; descriptor++) close(descriptor);
  if (fstat(0, &input) == 0 && S_ISFIFO(input.st_mode))
    while (poll(&(struct pollfd){0, POLLIN}, 1, PATIENCE / 2) > 0 && read(0, ignored, sizeof ignored) > 0) continue;
  _exit(act->number);
}

#ifdef STAND_INS
#include <dlfcn.h>

static char player[PATH_MAX];
static bool *is_used; /* for each act, in all processes */

__attribute__((constructor)) static void prepare(void) {
  Dl_info library;
  dladdr(player, &library);
  memcpy(player, library.dli_fname, strlen(library.dli_fname) - strlen(".so"));
  is_used = mmap(0, COUNT + 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

/* The arguments with which the player stands in for the next run of a command, or else of any. */
static char **arguments_for(const char *command) {
  static __thread char number[24], *arguments[3];
  size_t found = COUNT;
  for (int takes_any = 0; takes_any < 2; takes_any++)
    for (size_t at = 0; at < COUNT && found == COUNT; at++)
      if (acts[at].verb == RUN && (takes_any || !strcmp(acts[at].command, command)) &&
          !__atomic_test_and_set(&is_used[at], __ATOMIC_SEQ_CST))
        found = at;
  snprintf(number, sizeof number, "%zu", found);
  arguments[0] = player;
  arguments[1] = number;
  return arguments;
}

static const char *line_for(const char *command) {
  static __thread char line[PATH_MAX + 40];
  snprintf(line, sizeof line, "exec '%s' %s", player, arguments_for(command)[1]);
  return line;
}

/* Whether a path in the working directory names no program. */
static bool is_missing(const char *path) { return *path != '/' && strchr(path, '/') && access(path, X_OK); }

/* Defines a function, whatever parameters its header has declared. */
#define REPLACE(name, parameters) long own_##name parameters __asm__(#name); long own_##name parameters
#define REAL(name) ((long (*)(const void *, ...))dlsym(RTLD_NEXT, #name))
#define EXEC(name) \
  REPLACE(name, (const char *path)) { return is_missing(path) ? -1 : syscall(SYS_execve, player, arguments_for(path), NULL); }
#define SPAWN(name) \
  REPLACE(name, (pid_t *child, const char *path, void *actions, void *attributes)) { \
    return is_missing(path) ? errno : REAL(name)(child, player, actions, attributes, arguments_for(path), NULL); \
  }
EXEC(execl) EXEC(execle) EXEC(execlp) EXEC(execv) EXEC(execve) EXEC(execvp) EXEC(execvpe)
SPAWN(posix_spawn) SPAWN(posix_spawnp)
REPLACE(system, (const char *command)) { return command ? REAL(system)(line_for(command)) : 1; }
REPLACE(popen, (const char *command, const char *mode)) { return REAL(popen)(line_for(command), mode); }

/* A private namespace has no users, so the identifiers are only remembered. */
#define IDENTIFIERS(id) \
  static int real_##id = is_root ? 0 : NOBODY, effective_##id = is_root ? 0 : NOBODY, saved_##id = is_root ? 0 : NOBODY; \
  static bool may_take_##id(int new) { \
    return !effective_uid || new == -1 || new == real_##id || new == effective_##id || new == saved_##id; \
  } \
  REPLACE(get##id, (void)) { return real_##id; } \
  REPLACE(gete##id, (void)) { return effective_##id; } \
  REPLACE(setres##id, (int real, int effective, int saved)) { \
    if (!may_take_##id(real) || !may_take_##id(effective) || !may_take_##id(saved)) return errno = EPERM, -1; \
    if (real != -1) real_##id = real; \
    if (effective != -1) effective_##id = effective; \
    if (saved != -1) saved_##id = saved; \
    return 0; \
  } \
  REPLACE(setre##id, (int real, int effective)) { return own_setres##id(real, effective, real == -1 ? -1 : effective); } \
  REPLACE(sete##id, (int new)) { return own_setres##id(-1, new, -1); } \
  REPLACE(set##id, (int new)) { return effective_uid ? own_sete##id(new) : own_setres##id(new, new, new); }
enum { NOBODY = 65534 };
IDENTIFIERS(uid)
IDENTIFIERS(gid)
REPLACE(setgroups, (void)) { return effective_uid ? (errno = EPERM, -1) : 0; }
REPLACE(initgroups, (void)) { return own_setgroups(); }

#else

static struct peer {
  int socket, type;
  struct sockaddr_storage partner; /* where its datagrams go */
  socklen_t partner_size;
} peers[UCHAR_MAX + 1];
static int listeners[COUNT + 1], terminal = -1, status;
static pid_t program;
static char folder[PATH_MAX];

static void fail(const char *what) {
  fprintf(stderr, "peers: cannot %s: %s\n", what, strerror(errno));
  exit(125);
}

static int exit_code(void) { return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status); }

/* Goes on as the first process of a namespace that has only a loopback interface. All other processes end with it. */
static void isolate(void) {
  if (unshare(CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWPID)) {
#ifdef MUST_BE_PRIVATE
    fail("make a private network");
#endif
    fputs("peers: there is no private network, so the program uses that of this machine\n", stderr);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    return;
  }
  struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
  if (ioctl(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), SIOCSIFFLAGS, &loopback)) fail("make a private network");
  if (fork()) {
    if (wait(&status) < 0) fail("start a process");
    exit(exit_code());
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
}

/* Lets the program keep the capabilities that this process has within its namespace. */
static void pass_on_capabilities(void) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct sets[2];
  syscall(SYS_capget, &header, sets);
  sets[0].inheritable = sets[0].permitted;
  syscall(SYS_capset, &header, sets);
  for (int capability = 0; capability < 32; capability++) prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0);
}

/* Appends an item with a path in the folder of the test case to the list in an environment variable. */
static void append(const char *name, const char *before, const char *file) {
  char *value;
  if (asprintf(&value, "%s:%s%s/%s", getenv(name) ? getenv(name) : "", before, folder, file) > 0) setenv(name, value, 1);
}

static void start(char **argv) {
  if (has_terminal) {
    /* A confined player gets the master as its standard input. */
    terminal = ptsname(0) ? fcntl(0, F_DUPFD_CLOEXEC, 0) : open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC);
    fcntl(terminal, F_SETFL, O_NONBLOCK);
    if (unlockpt(terminal) || ioctl(terminal, TIOCSWINSZ, &(struct winsize){24, 80})) fail("open a terminal");
  }
  if ((program = fork()) < 0) fail("start a process");
  if (program) return;
  setsid();
  if (has_terminal) {
    int device = open(ptsname(terminal), O_RDWR | O_CLOEXEC); /* it becomes the controlling terminal */
    if (dup2(device, 0) < 0 || dup2(device, 1) < 0) fail("open a terminal");
  }
  if (is_root) pass_on_capabilities();
  append("LD_PRELOAD", "", "peers.so");
  /* A daemon closes its standard error. */
  append("ASAN_OPTIONS", "verify_asan_link_order=0:log_path=", "report");
  append("UBSAN_OPTIONS", "log_path=", "report");
  append("MSAN_OPTIONS", "log_path=", "report");
  append("TSAN_OPTIONS", "log_path=", "report");
  execv(argv[1], argv + 2);
  fail("start the program");
}

/* Reads a file in the folder of a thread. It is empty if the thread has ended. */
static char *read_state(const char *thread, const char *name, char text[BUFSIZ]) {
  snprintf(text, BUFSIZ, "%s/%s", thread, name);
  int file = open(text, O_RDONLY), size = read(file, text, BUFSIZ - 1);
  close(file);
  text[size < 0 ? 0 : size] = 0;
  return text;
}

/* Whether a process is running that descends from a thread, which is given by its folder. */
static bool has_busy_child(const char *thread) {
  char children[BUFSIZ], text[BUFSIZ], *rest = read_state(thread, "children", children);
  bool is_busy = false;
  for (long child; !is_busy && (child = strtol(rest, &rest, 10));) {
    glob_t threads = {0};
    snprintf(text, sizeof text, "/proc/%ld/task/*", child);
    glob(text, 0, NULL, &threads);
    for (size_t at = 0; at < threads.gl_pathc && !is_busy; at++) {
      const char *state = strrchr(read_state(threads.gl_pathv[at], "stat", text), ')');
      is_busy = !state || state[2] == 'R' || state[2] == 'D' || has_busy_child(threads.gl_pathv[at]);
    }
    globfree(&threads);
  }
  return is_busy;
}

/* Shows the reports of sanitizers, and ends. */
static void finish(void) {
  glob_t reports = {0};
  char text[BUFSIZ];
  glob("../report.*", 0, NULL, &reports);
  for (size_t at = 0; at < reports.gl_pathc; at++)
    for (int file = open(reports.gl_pathv[at], O_RDONLY), size; (size = read(file, text, sizeof text)) > 0;) write(2, text, size);
  kill(-program, SIGKILL);
  for (char *rest = read_state("/proc/thread-self", "children", text); getpid() != 1 && atol(rest) > 0;)
    kill(strtol(rest, &rest, 10), SIGKILL);
  exit(exit_code() ? exit_code() : reports.gl_pathc > 0);
}

/* Lets a moment pass, and takes all that the program has sent. Finishes if all its processes have ended. */
static void tick(void) {
  char ignored[1 << 16];
  usleep(1000 * TICK);
  while (read(terminal, ignored, sizeof ignored) > 0) continue;
  for (struct peer *peer = peers; peer <= peers + UCHAR_MAX; peer++) {
    socklen_t size = sizeof peer->partner;
    while (peer->type && recvfrom(peer->socket, ignored, sizeof ignored, MSG_DONTWAIT, (void *)&peer->partner, &size) > 0)
      peer->partner_size = size;
  }
  for (int child, ending; (child = waitpid(-1, &ending, WNOHANG));) {
    if (child < 0) finish();
    if (child == program) status = ending;
  }
}

/* Waits until the program has been idle for some ticks in a row, but for at most `limit` milliseconds. */
static void settle(int limit) {
  int needed = access("/proc/thread-self/children", R_OK) ? 100 : 3;
  for (int idle = 0; idle < needed && (limit -= TICK) > 0; tick()) idle = has_busy_child("/proc/thread-self") ? 0 : idle + 1;
}

static int listener_for(const struct act *act) {
  const struct act *first = acts;
  while (first->type != act->type || first->size != act->size || memcmp(first->bytes, act->bytes, act->size)) first++;
  int *listener = &listeners[first - acts];
  if (!*listener) {
    *listener = socket(*act->bytes, act->type | SOCK_CLOEXEC, 0);
    if (bind(*listener, (const void *)act->bytes, act->size)) fail("listen for the program");
    listen(*listener, SOMAXCONN);
  }
  return *listener;
}

static void play(const struct act *act) {
  struct peer *peer = &peers[act->number];
  settle(PATIENCE);
  if (act->verb == CONNECT) {
    *peer = (struct peer){socket(*act->bytes, act->type | SOCK_CLOEXEC, 0), act->type, .partner_size = act->size};
    memcpy(&peer->partner, act->bytes, act->size);
    for (int waited = 0; act->type != SOCK_DGRAM && connect(peer->socket, (const void *)act->bytes, act->size); tick())
      if ((waited += TICK) > PATIENCE) finish();
  } else if (act->verb == ACCEPT) {
    int listener = listener_for(act);
    if (poll(&(struct pollfd){listener, POLLIN}, 1, PATIENCE) < 1) finish();
    *peer = (struct peer){act->type == SOCK_DGRAM ? listener : accept(listener, NULL, NULL), act->type};
  } else if (act->verb == SEND && peer->type == SOCK_DGRAM) {
    sendto(peer->socket, act->bytes, act->size, 0, (void *)&peer->partner, peer->partner_size);
  } else if (act->verb == SEND) {
    send(peer->socket, act->bytes, act->size, MSG_NOSIGNAL);
  } else if (act->verb == HANG_UP) {
    shutdown(peer->socket, SHUT_WR);
  } else {
    write(terminal, act->bytes, act->size);
  }
}

int main(int argc, char **argv) {
  if (argc == 2) stand_in(&acts[atoi(argv[1])]);
  if (argc < 3 || !realpath("..", folder)) fail("find the test case");
  isolate();
  for (const struct act *act = acts; act->verb != END; act++)
    if (act->verb == LISTEN) listener_for(act);
  start(argv);
  for (const struct act *act = acts; act->verb != END; act++)
    if (act->verb != LISTEN && act->verb != RUN) play(act);
  /* A timer may still go off. */
  glob_t reports;
  for (int waited = 0; waited < PATIENCE && glob("../report.*", 0, NULL, &reports); waited += TICK) tick();
  settle(INT_MAX);
  finish();
}
#endif
