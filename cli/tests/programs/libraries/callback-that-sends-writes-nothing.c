// expect: TRUE
// output: 'send' points to a function that only reads its arguments
#include <stddef.h>
void greet(void (*send)(char *text, size_t size)) { send("hello", 5); }
