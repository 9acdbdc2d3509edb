// expect: FALSE
// run: --function used_later --checks default,leaks
// run: --function leaked --checks default,leaks
// run: --function released_twice --checks default,leaks
// run: --function not_tested --checks default,leaks
#include <stdlib.h>
struct file;
void file_close(int flags, struct file *);
__attribute__((malloc(file_close, 2))) struct file *file_open(void);
void file_flush(struct file *);
void give(void *);
__attribute__((malloc(give), alloc_size(1))) char *take(int);

void used_later(void) { struct file *f = file_open(); file_close(0, f); file_flush(f); }
void leaked(void) { file_open(); }
void released_twice(void) { char *p = take(2); give(p); give(p); }
void not_tested(void) { char *p = take(2); *p = 0; give(p); }
