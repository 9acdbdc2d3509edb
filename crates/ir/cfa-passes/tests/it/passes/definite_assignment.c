// options: uninitialized-read
// Only the first use of `some` can fail.
int input(void);
int main(void) { int some; if (input()) some = 1; return some + some; }
