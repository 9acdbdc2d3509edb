// SPDX-License-Identifier: Apache-2.0
// A pointer is written to a file and read again.
typedef struct _IO_FILE FILE;
FILE *tmpfile(void);
void rewind(FILE *);
size_t fwrite(const void *, size_t, size_t, FILE *), fread(void *, size_t, size_t, FILE *);
int x = 1;
int main(void) {
  int *saved[2] = {0, &x}, *restored[2];
  FILE *file = tmpfile();
  if (!file) return 0;
  fwrite(saved, sizeof saved, 1, file);
  rewind(file);
  if (fread(restored, sizeof restored, 1, file) != 1) return 0;
  *restored[1] = 0;
  return 1 / x; // FAULT
}
