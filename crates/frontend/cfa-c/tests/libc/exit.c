// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdlib.h>
#include <err.h>
#include <error.h>
#include <stdarg.h>

void _exit(int), pthread_exit(void *), thrd_exit(int);

static void late(void) { see(1); }
static void first(void) { see(2); }
static void second(void) { see(3), atexit(late); }
static void quick(void) { see(4); }
static void with_argument(int status, void *argument) { see(*(char *)argument); }
static void fail(int with_errno, ...) {
  va_list list;
  va_start(list, with_errno);
  with_errno ? CALL(verr, 1, "", list) : CALL(verrx, 1, "", list);
}

static void cases(void) {
  SEE(atexit, first), SEE(atexit, second), SEE(at_quick_exit, quick);
  CASE return;
  CASE CALL(exit, 0);
  CASE SEE(on_exit, with_argument, "a"), SEE(atexit, late), CALL(exit, 0);
  CASE CALL(_exit, 0);
  CASE CALL(_Exit, 0);
  CASE CALL(quick_exit, 0);
  CASE CALL(pthread_exit, 0);
  CASE CALL(thrd_exit, 0);
  CASE CALL(err, 0, "stop");
  CASE CALL(errx, 0, "stop");
  CASE CALL(abort);
  CASE __builtin_abort();
  CASE __builtin_exit(0);
  CASE fail(0);
  CASE fail(1);
  CASE CALL(warn, "go on"), CALL(warnx, "go on");
  CASE for (int status = 0; status < 2; status++) CALL(error, status, 0, "x"), see(error_message_count);
  CASE for (int status = 0; status < 2; status++) CALL(error_at_line, status, 0, "f", 1, "x"), see(5);
  CASE error_print_progname = late, CALL(error, 0, 0, "x");
}
