#include <stdio.h>

static void show(FILE *file) {
  printf("%x %d %d %d %d %d\n", file->_flags & 0xffff003c, file->_fileno == fileno(file),
         __feof_unlocked_body(file), __ferror_unlocked_body(file), feof(file), ferror(file));
}

int main(void) {
  char line[100];
  FILE *file = fopen("docs/a.txt", "r");
  show(file);
  while (__getc_unlocked_body(file) != EOF) continue;
  show(file);
  ungetc('x', file), show(file);
  fgets(line, sizeof line, file), show(file);
  fputc('x', file), show(file);
  rewind(file), show(file);
  fread(line, 1, sizeof line, file), show(file);
  clearerr(file), show(file);
  fscanf(file, "%s", line), show(file);

  // gnulib changes the indicators in `fseeko` and `fseterr`.
  file->_flags &= ~_IO_EOF_SEEN, show(file);
  file->_flags |= _IO_ERR_SEEN, show(file);
  show(freopen("new", "w", file));
  show(tmpfile());
  show(stdin);
  show(stdout);
}
