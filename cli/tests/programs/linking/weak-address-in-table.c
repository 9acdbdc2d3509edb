// expect: FALSE
// run: --64
// output: null-dereference
// The address of the weak object is unknown, but the violation does not depend on it.
extern int __version_of_module __attribute__((weak));
static const unsigned long entry __attribute__((used, section("versions"))) = (unsigned long)&__version_of_module;
static int *missing;
int main(void) { return *missing; }
