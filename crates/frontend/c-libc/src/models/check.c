// SPDX-License-Identifier: Apache-2.0
// The unit testing framework Check, from version 0.13, for the concrete world. Its own library starts processes
// and timers, which an installed library cannot do.

// A runner, a suite, a test case, a test or a fixture. The first three words are its next sibling, and its first
// and last child.
void **__check_node(void) {
  static void *nodes[1 << 14][8];
  static int count;
  if (count == 1 << 14) __unsupported("so many tests of Check");
  return nodes[count++];
}

void **__check_append(void **parent, void **child) {
  *(parent[2] ? (void **)parent[2] : parent + 1) = child;
  return parent[2] = child;
}

void *suite_create(const char *name) { return __check_node(); }

// The further words of a test case are the parents of its unchecked and its checked fixtures.
void *tcase_create(const char *name) {
  void **tcase = __check_node();
  tcase[3] = __check_node();
  tcase[4] = __check_node();
  return tcase;
}

void suite_add_tcase(void **suite, void **tcase) {
  if (suite && tcase) __check_append(suite, __check_node())[3] = tcase;
}

// A test that is to be killed by a signal provokes a fault on purpose, so it is left out.
void _tcase_add_test(void **tcase, void **test, int signal, int status, int start, int end) {
  if (!tcase || !test || signal) return;
  void **node = __check_append(tcase, __check_node());
  node[3] = test[1];
  ((int *)(node + 4))[0] = start;
  ((int *)(node + 4))[1] = end;
  ((int *)(node + 4))[2] = status;
}

void __check_add_fixture(void **fixtures, void (*setup)(void), void (*teardown)(void)) {
  void **node = __check_append(fixtures, __check_node());
  node[3] = setup;
  node[4] = teardown;
}

void tcase_add_unchecked_fixture(void **tcase, void (*setup)(void), void (*teardown)(void)) {
  __check_add_fixture(tcase[3], setup, teardown);
}

void tcase_add_checked_fixture(void **tcase, void (*setup)(void), void (*teardown)(void)) {
  __check_add_fixture(tcase[4], setup, teardown);
}

void __check_set_up(void **fixtures) {
  for (void **node = fixtures[1]; node; node = node[0])
    if (node[3]) ((void (*)(void))node[3])();
}

void __check_tear_down(void **node) {
  if (!node) return;
  __check_tear_down(node[0]);
  if (node[4]) ((void (*)(void))node[4])();
}

void srunner_add_suite(void **runner, void **suite) {
  if (suite) __check_append(runner, __check_node())[3] = suite;
}

// The further words of a runner count the tests that have run and failed, and tell whether it does not fork.
void *srunner_create(void **suite) {
  void **runner = __check_node();
  srunner_add_suite(runner, suite);
  return runner;
}

void srunner_set_fork_status(long *runner, int status) { runner[5] = status == 2; }

int srunner_fork_status(long *runner) { return runner[5] ? 2 : 1; }

// Returns the exit status of one round of a test.
int __check_run_test(long *runner, void **tcase, void **test, int round) {
  int fork(void), waitpid(int, int *, int);
  void _exit(int);
  int status = 0, child = runner[5] ? 0 : fork();
  if (child) return child > 0 && waitpid(child, &status, 0) == child && !(status & 0x7f) ? status >> 8 : -1;
  __check_set_up(tcase[4]);
  ((void (*)(int))test[3])(round);
  __check_tear_down(((void **)tcase[4])[1]);
  if (!runner[5]) _exit(0);
  return 0;
}

void __check_run_tcase(long *runner, void **tcase) {
  __check_set_up(tcase[3]);
  for (void **test = tcase[1]; test; test = test[0]) {
    int *numbers = (int *)(test + 4);
    for (int round = numbers[0]; round < numbers[1]; round++) {
      runner[3]++;
      runner[4] += __check_run_test(runner, tcase, test, round) != numbers[2];
    }
  }
  __check_tear_down(((void **)tcase[3])[1]);
}

void srunner_run_all(void **runner, int verbosity) {
  for (void **suite = runner[1]; suite; suite = suite[0])
    for (void **tcase = ((void **)suite[3])[1]; tcase; tcase = tcase[0])
      __check_run_tcase((long *)runner, tcase[3]);
}

void srunner_run(void **runner, const char *suite, const char *tcase, int verbosity) {
  if (suite || tcase) __unsupported("a choice among the tests of Check");
  srunner_run_all(runner, verbosity);
}

int srunner_ntests_run(long *runner) { return runner[3]; }

int srunner_ntests_failed(long *runner) { return runner[4]; }

void _ck_assert_failed(const char *file, int line, const char *expression, const char *message, ...) {
  void _exit(int);
  _exit(1);
}

void _mark_point(const char *file, int line) { return; }

void tcase_fn_start(const char *name, const char *file, int line) { return; }

void tcase_set_timeout(void *tcase, double seconds) { return; }

void tcase_set_tags(void *tcase, const char *tags) { return; }

void srunner_set_log(void *runner, const char *file) { return; }

void srunner_set_tap(void *runner, const char *file) { return; }

void srunner_set_xml(void *runner, const char *file) { return; }

void srunner_free(void *runner) { return; }
