// expect: ERROR
// run: --64
// output: the linkage of 'x' conflicts
extern int x;
static int x;
int main(void) {
}
