// SPDX-License-Identifier: Apache-2.0
// Observes the implicit effects of calls; see sequences.rs. Each probe makes one call in a new process,
// between other calls, and prints "FUNCTION OBSERVATION" if the call interacts with them.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <iconv.h>
#include <langinfo.h>
#include <libgen.h>
#include <locale.h>
#include <malloc.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <regex.h>
#include <search.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

static char text[256], words[] = "a b c", name[] = "name", *arguments[] = {"p", "-ab", 0};
static struct tm date = {.tm_mday = 1};
static time_t now;
static int number;
static wchar_t wide;
static regex_t regex;
static glob_t paths;
static posix_spawn_file_actions_t actions;
static FILE *stream;

// The result of a NUMBER is compared between calls, and that of a STRING is written.
#define CALLS \
  NUMBER(rand) NUMBER(random) NUMBER(lrand48) NUMBER(mrand48) NUMBER(getpid) NUMBER(atoi, "1") \
  NUMBER(strtok, number++ ? 0 : words, " ") NUMBER(getopt, 2, arguments, "b") \
  NUMBER(mbrtowc, &wide, "a", 1, 0) NUMBER(strcoll, "a", "b") NUMBER(fnmatch, "[a]", "a", 0) \
  NUMBER(getchar) NUMBER(getwchar) NUMBER(scanf, "%d", &number) NUMBER(putchar, 'a') \
  NUMBER(putwchar, 'a') NUMBER(puts, "a") NUMBER(printf, "a") NUMBER(wprintf, L"a") \
  OTHER(perror, "a") OTHER(psignal, 1, "a") OTHER(herror, "a") OTHER(warn, "a") OTHER(warnx, "a") \
  NUMBER(fgetc, stream) NUMBER(fgets, text, 9, stream) NUMBER(fread, text, 1, 9, stream) \
  NUMBER(fscanf, stream, "%d", &number) NUMBER(fputs, "a", stream) NUMBER(fprintf, stream, "a") \
  NUMBER(fflush, stream) NUMBER(feof, stream) NUMBER(ftell, stream) NUMBER(fileno, stream) \
  OTHER(rewind, stream) OTHER(clearerr, stream) NUMBER(snprintf, text, 9, "a") \
  NUMBER(read, 0, text, 1) NUMBER(readv, 0, &(struct iovec){text, 1}, 1) NUMBER(recv, 0, text, 1, 0) \
  NUMBER(pread, 0, text, 1, 0) NUMBER(poll, &(struct pollfd){0, POLLIN}, 1, -1) NUMBER(isatty, 0) \
  NUMBER(getenv, "A") NUMBER(unsetenv, "A") OTHER(tzset) NUMBER(localtime, &now) NUMBER(gmtime, &now) \
  NUMBER(localtime_r, &now, &date) NUMBER(mktime, &date) NUMBER(strftime, text, 9, "%Z", &date) \
  NUMBER(execvp, "no such program", arguments) OTHER(get_current_dir_name) OTHER(tempnam, 0, 0) \
  STRING(ctime, &now) STRING(asctime, &date) STRING(strerror, 2) STRING(strsignal, 2) \
  STRING(gai_strerror, -2) STRING(hstrerror, 1) STRING(setlocale, LC_ALL, "") \
  STRING(nl_langinfo, CODESET) STRING(dirname, name) STRING(l64a, 0) STRING(ctermid, 0) \
  STRING(ecvt, 1.5, 2, &number, &number) STRING(inet_ntoa, (struct in_addr){1}) STRING(strdup, "a") \
  OTHER(iconv_open, "UTF-16", "UTF-8") NUMBER(regcomp, &regex, "a", 0) NUMBER(glob, ".", 0, 0, &paths) \
  OTHER(tsearch, "a", &(void *){0}, (void *)strcmp) \
  CALL(posix_spawn_file_actions_init, 0, posix_spawn_file_actions_init(&actions) + \
                                             posix_spawn_file_actions_addclose(&actions, 1))

#define NUMBER(function, ...) CALL(function, 0, function(__VA_ARGS__))
#define STRING(function, ...) CALL(function, 1, function(__VA_ARGS__))
#define OTHER(function, ...) CALL(function, 0, (function(__VA_ARGS__), 0))

#define CALL(function, is_string, expression) \
  static long call_##function(void) { return (long)(expression); }
CALLS
#undef CALL

#define CALL(function, is_string, expression) {#function, is_string, call_##function},
static const struct call {
  const char *function;
  _Bool is_string;
  long (*make)(void);
} calls[] = {CALLS};

// Shared with the parent: from here on, the process sleeps only if the call waits.
static volatile int *is_calling;

static void observe(int unused) { _exit(1); }

static void probe_state(const struct call *call) {
  if (!call->is_string && call->make() != call->make()) observe(0);
}

static void probe_environment(const struct call *call) {
  char *page = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  putenv(strcpy(page, "B=1"));
  mprotect(page, 1, PROT_NONE);
  signal(SIGSEGV, observe);
  call->make();
}

static void probe_constant(const struct call *call) {
  if (!call->is_string) return;
  volatile char *result = (char *)call->make();
  char first = *result;
  signal(SIGSEGV, observe);
  *result = first;
}

// The first calls may fill caches. musl cannot tell how much is allocated.
static void probe_ownership(const struct call *call) {
#ifdef __GLIBC__
  for (int i = 0; i < 16; i++) call->make();
  size_t before = mallinfo2().uordblks;
  for (int i = 0; i < 16; i++) call->make();
  if (mallinfo2().uordblks > before) observe(0);
#endif
}

static void probe_channel(const struct call *call) {
  int ends[2];
  socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  dup2(ends[0], 0);
  dup2(ends[0], fileno(stream));
  *is_calling = 1;
  call->make();
}

static void *lock(void *locked) {
  flockfile(locked);
  return 0;
}

// The lock is left behind by a thread that has ended.
static void call_while_locked(const struct call *call, FILE *locked) {
  pthread_t thread;
  pthread_create(&thread, 0, lock, locked);
  pthread_join(thread, 0);
  *is_calling = 1;
  call->make();
}

static void probe_lock(const struct call *call) { call_while_locked(call, stream); }
static void probe_stdin(const struct call *call) { call_while_locked(call, stdin); }
static void probe_stdout(const struct call *call) { call_while_locked(call, stdout); }
static void probe_stderr(const struct call *call) { call_while_locked(call, stderr); }

#define PROBE(observation) {#observation, probe_##observation}
static const struct probe {
  const char *observation;
  void (*run)(const struct call *);
} probes[] = {PROBE(state), PROBE(environment), PROBE(constant), PROBE(ownership), PROBE(channel),
              PROBE(lock),  PROBE(stdin),       PROBE(stdout),   PROBE(stderr)};

static _Bool sleeps(pid_t process) {
  char path[32], status[64] = "";
  sprintf(path, "/proc/%d/stat", process);
  int file = open(path, O_RDONLY);
  read(file, status, sizeof status - 1);
  close(file);
  return strstr(status, ") S ") != 0;
}

// Whether a probe observes its effect, or waits within the call.
static _Bool is_observed(const struct probe *probe, const struct call *call) {
  *is_calling = 0;
  pid_t child = fork();
  if (child == 0) {
    stream = fopen("/dev/null", "r+");
    for (int file = 0; file < 3; file++) dup2(fileno(stream), file);
    probe->run(call);
    _exit(0);
  }
  int status, sightings = 0;
  while (waitpid(child, &status, WNOHANG) == 0) {
    sightings = *is_calling && sleeps(child) ? sightings + 1 : 0;
    if (sightings == 20) kill(child, SIGKILL);
    usleep(200);
  }
  return status != 0;
}

int main(void) {
  is_calling = mmap(0, sizeof(int), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (const struct call *call = calls; call < calls + sizeof calls / sizeof *calls; call++) {
    for (const struct probe *probe = probes; probe < probes + sizeof probes / sizeof *probes; probe++) {
      if (is_observed(probe, call)) dprintf(1, "%s %s\n", call->function, probe->observation);
    }
  }
  return 0;
}
