// expect: UNKNOWN
// run: --function get
// output: 'context' is not null; accesses through it are not decided
// output: which object a pointer from outside the program points to
int get(void *context) { return *(int *)context; }
