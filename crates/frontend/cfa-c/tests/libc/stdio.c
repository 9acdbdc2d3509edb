// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <wchar.h>

static char buffer[32] = "####";
static const long values[] = {0, -1, 42, INT_MIN, LONG_MIN, LONG_MAX};
static char *line;
static size_t room;

#define FORMAT(...) SEE(sprintf, buffer, __VA_ARGS__), see_bytes(buffer, 32), SEE(printf, __VA_ARGS__)
#define TWICE for (int i = 0; i < 2; i++)

// Prints to `buffer`, without a limit if `size` is negative.
static void print_list(int size, const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  if (size < 0) SEE(vsprintf, buffer, format, rest);
  else SEE(vsnprintf, buffer, size, format, rest);
  va_end(rest);
  see_bytes(buffer, 16);
}

static void cases(void) {
  CASE see(!stdin), see(!stdout), see(!stderr), see(stdout == stderr);
  CASE SEE_AS(see_truth, fopen, "missing", "r"), SEE(fclose, fopen("/dev/null", "r"));
  CASE SEE(puts, ""), SEE(puts, "abc"), SEE(putchar, -2), SEE(fflush, stdout);
  // Writing to stdin fails.
  CASE TWICE {
    FILE *to = i ? stdin : stdout;
    SEE(fputs, "abc", to), SEE(fputc, 300, to), SEE(putc, -1, to), SEE(fprintf, to, "%d!", -10);
    SEE(fwrite, buffer, 2, 2, to), SEE(fwrite, buffer, 0, 2, to);
  }
  CASE SEE(write, 1, buffer, 3), SEE(write, -1, buffer, 3), SEE(write, 99, buffer, 0), SEE(dprintf, 1, "%5s", "a");
  CASE EACH(i, values) FORMAT("%d|%hhd|%hu", (int)values[i], (int)values[i], (int)values[i]);
  CASE EACH(i, values) FORMAT("%05ld", values[i]), FORMAT("%-4lx|", values[i]), FORMAT("%3zu%%", values[i]);
  CASE FORMAT("%3c%-3c%c|%.2s|%5s|%-5.1s|", 'a', 'b', 0, "xyz", "xyz", "xyz"), FORMAT("");
  CASE for (int n = 0; n < 5; n++) SEE(snprintf, buffer, n, "%d", 123), see_bytes(buffer, 5);
  CASE FORMAT("%g", 1.0);
  CASE FORMAT("%*d", 1, 7);
  CASE SEE(snprintf, buffer, 2, "%*d", 3, 7), see_bytes(buffer, 3);
  CASE for (int n = -1; n < 12; n++) print_list(n, "no. %d of %s", -7, "x"), print_list(n, "%3c%lx%%", 'a', 255L);
  CASE print_list(-1, "%*d", 1, 7);
  CASE TWICE SEE(sprintf, buffer, i ? "at %d" : "%3x", 42), see_bytes(buffer, 8);
  wchar_t wide[3] = {1, 1, 1};
  CASE SEE(swprintf, wide, 2, L"a"), see(wide[0]), see(wide[1]);
  CASE SEE(swprintf, wide, 2, L"abc"), see(wide[0]), see(wide[1]);
  CASE_READING("a\xff\n") TWICE SEE(getchar), SEE(getc, stdin), SEE(fgetc, stdin);
  CASE_READING("a\nbc") for (int n = 0; n < 6; n++) SEE_IN(buffer, fgets, buffer, n, stdin), see_bytes(buffer, 4);
  CASE_READING("abc") TWICE SEE(read, 0, buffer, 2), see_bytes(buffer, 3), SEE(read, -1, buffer, 1);
  CASE_READING("a") SEE(fread, buffer, 0, 2, stdin), SEE(fread, buffer, 2, 1, stdin), see_bytes(buffer, 2);
  CASE_READING("abc") SEE(fread, buffer, 1, 2, stdin), see_bytes(buffer, 3);
  CASE_READING("") SEE(getline, &line, &room, stdin), see(!line), see(room), SEE(getline, 0, 0, stdin);
  CASE_READING("\nb") TWICE SEE(getline, &line, &room, stdin), see_bytes(line, 2), see(room);
  CASE_READING("a,b") line = malloc(room = 2), see(!line), SEE(getdelim, &line, &room, ',', stdin), see_bytes(line, 3), see(room);
  CASE_READING("aa") line = malloc(room = 1), see(!line), SEE(getline, &line, &room, stdin), see_bytes(line, 3), see(room);
  CASE_READING("") SEE(feof, stdin), SEE(ferror, stdin), SEE(ftell, stdin), SEE(close, 99);
}
