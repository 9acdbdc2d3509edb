// expect: FALSE
// run: --64 --steplimit 1G
// output: error[out-of-bounds-read]
// The null pointer that ends `arguments` lies in the next member.
#include <unistd.h>
struct command { int count; char *arguments[2], *unused[2]; } command = {2, {"a", "b"}};
int main(void) { return execv("/missing", command.arguments); }
