// SPDX-License-Identifier: Apache-2.0
// Models of <err.h> and <error.h>: functions that print a message and may call `exit`.

void err(int status, const char *format, ...) { exit(status); }

void errx(int status, const char *format, ...) { exit(status); }

void verr(int status, const char *format, __builtin_va_list arguments) { exit(status); }

void verrx(int status, const char *format, __builtin_va_list arguments) { exit(status); }

void error(int status, int number, const char *format, ...) {
  extern void (*error_print_progname)(void);
  extern unsigned error_message_count;
  if (error_print_progname) error_print_progname();
  error_message_count++;
  __clobber_errno();
  if (status) exit(status);
}

void error_at_line(int status, int number, const char *file, unsigned line, const char *format, ...) {
  extern int error_one_per_line;
  if (error_one_per_line) __unsupported("'error_at_line' with 'error_one_per_line'");
  error(status, number, format);
}
