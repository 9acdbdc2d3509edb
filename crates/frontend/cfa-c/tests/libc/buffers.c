// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdio.h>

static char buffer[8] = "####", *line;
static char lent[BUFSIZ];
static size_t room;

static void cases(void) {
  CASE_READING("b") SEE(ungetc, EOF, stdin), SEE(ungetc, 0x1ff, stdin), SEE(getchar), SEE(getc, stdin);
  CASE_READING("") SEE(ungetc, 'a', stdin), SEE(ungetc, 'b', stdin), SEE(fgetc, stdin), SEE(getc, stdin), SEE(getchar);
  CASE_READING("b") SEE(ungetc, 'a', stdin), SEE_IN(buffer, fgets, buffer, 4, stdin), see_bytes(buffer, 4);
  CASE_READING("b") SEE(ungetc, '\n', stdin), SEE_IN(buffer, fgets, buffer, 4, stdin), see_bytes(buffer, 3);
  CASE_READING("") SEE(ungetc, 'a', stdin), SEE_IN(buffer, fgets, buffer, 1, stdin), SEE(fread, buffer, 1, 2, stdin), see_bytes(buffer, 2);
  CASE_READING("") SEE(ungetc, 'a', stdin), SEE(getline, &line, &room, stdin), see_bytes(line, 2);
  CASE_READING("b") SEE(ungetc, ',', stdin), SEE(getdelim, &line, &room, ',', stdin), see_bytes(line, 2);
  CASE for (int mode = -1; mode < 4; mode++) see(CALL(setvbuf, stdout, NULL, mode, 0));
  CASE for (int mode = -1; mode < 4; mode++) see(CALL(setvbuf, stdout, lent, mode, sizeof lent));
  CASE setbuf(stdout, lent), SEE(putchar, 'a');
  CASE_READING("a") setbuffer(stdin, lent, 16), SEE(getchar);
  CASE_READING("abc") SEE(getchar_unlocked), SEE(getc_unlocked, stdin), SEE(fgetc_unlocked, stdin), SEE(getchar_unlocked);
  CASE_READING("ab") SEE_IN(buffer, fgets_unlocked, buffer, 2, stdin), see_bytes(buffer, 2), SEE(fread_unlocked, buffer, 1, 2, stdin), see(*buffer);
  CASE SEE(putchar_unlocked, 300), SEE(putc_unlocked, -1, stdout), SEE(fputc_unlocked, 'a', stdin), SEE(fputs_unlocked, "ab", stdout);
  CASE SEE(fwrite_unlocked, buffer, 2, 2, stdout), SEE(fflush_unlocked, stdout), SEE(fileno_unlocked, stderr);
}
