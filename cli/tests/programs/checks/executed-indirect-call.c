// expect: TRUE
// run: --verbose
// output: proved [null-dereference]
// no-output: unreachable [
static void show(int c) {}
static void print_zero(void (*emit)(int)) { emit('0'); }
int main(void) { print_zero(show); }
