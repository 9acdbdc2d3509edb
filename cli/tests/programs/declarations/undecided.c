// expect: UNKNOWN
// run: --preset bmc-sat --function size_zero
// run: --preset bmc-sat --function failure
// run: --preset bmc-sat --function array
// run: --preset bmc-sat --function counted
// run: --preset bmc-sat --function adopted --checks default,leaks
// run: --preset bmc-sat --function stopped
// output: ]: possible
// Each function is correct with one library that fits the declarations, and faulty with another.
void give(void *), *grow(void *), halt(void);
__attribute__((malloc(give), alloc_size(2))) void *resize(void *, int);
__attribute__((malloc(give), malloc(resize), malloc(grow), alloc_size(1))) char *take(int);
struct cell { int value; };
__attribute__((malloc(give))) struct cell *cells(int);
struct node;
void unref(struct node *), ref(struct node *), adopt(void *);
__attribute__((malloc(unref))) struct node *create(void);
static _Noreturn void die(void) { halt(); }

void size_zero(void) { char *p = take(4); if (p && !resize(p, 0)) *p = 1; }
void failure(void) { char *p = take(4); if (!grow(p)) give(p); }
void array(void) { struct cell *p = cells(2); if (p) p[1].value = 1; }
void counted(void) { struct node *p = create(); ref(p); unref(p); unref(p); }
void adopted(void) { adopt(create()); }
void stopped(void) { die(); }
