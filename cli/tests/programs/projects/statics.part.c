static int outer(void);
static inline __attribute__((always_inline)) int inner(int x) { return outer(); /* } */ }
int old(x) int x; { return 0; }
static int outer(void) { return inner(1) + old(2); }
