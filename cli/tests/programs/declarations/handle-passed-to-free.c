// expect: FALSE
// run: --function other_deallocator --checks default,leaks
#include <stdlib.h>
struct file;
void file_close(int flags, struct file *);
__attribute__((malloc(file_close, 2))) struct file *file_open(void);

void other_deallocator(void) { free(file_open()); }
