// expect: TRUE
// run: --function handle --checks default,leaks
// run: --function block --checks default,leaks
#include <stdlib.h>
struct file;
void file_close(int flags, struct file *);
__attribute__((malloc(file_close, 2))) struct file *file_open(void);
void file_flush(struct file *);
void give(void *);
__attribute__((malloc(give), alloc_size(1))) char *take(int);

void handle(void) { struct file *f = file_open(); if (f) { file_flush(f); file_close(0, f); } }
void block(void) { char *p = take(2); if (p) p[1] = 0; give(p); }
