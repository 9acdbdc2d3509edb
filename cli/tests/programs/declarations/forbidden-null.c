// expect: FALSE
// run: --function with_body
// run: --function through_pointer
// run: --function listed
// run: --function with_sizes
// run: --function variable_argument
// run: --function before_the_end
// run: --function at_parameter
// run: --function by_qualifier
// run: --function static_array
// run: --function by_typedef
// run: --function by_member
// run: --function result
// run: --function qualified_result
// run: --function positive_size
// output: error[forbidden-null]
static int all(int *p) __attribute__((nonnull));
static int all(int *p) { return p ? *p : 0; }
[[gnu::nonnull(2)]] void second(int *, int *);
__attribute__((nonnull_if_nonzero(1, 2, 3))) void items(void *, int, int);
__attribute__((nonnull)) void many(int, ...);
__attribute__((nonnull, noreturn)) void die(const char *);
void own(int *, int *p __attribute__((nonnull)));
void qualified(int *_Nonnull);
void one(int[static 1]);
typedef int reader(int *) __attribute__((nonnull(1)));
reader typed;
static int lenient(int *p) { return 0; }
struct table { reader *read; };
static __attribute__((returns_nonnull)) int *find(void) { return 0; }
static int *_Nonnull search(void) { return 0; }
__attribute__((access(write_only, 1, 2))) void fill(char *, int);
int cell;

void with_body(void) { all(0); }
void through_pointer(void) { int (*call)(int *) = all; call(0); }
void listed(void) { second(&cell, 0); }
void with_sizes(void) { items(0, 1, 2); }
void variable_argument(void) { many(1, (char *)0); }
void before_the_end(void) { die(0); }
void at_parameter(void) { own(&cell, 0); }
void by_qualifier(void) { qualified(0); }
void static_array(void) { one(0); }
void by_typedef(void) { typed(0); }
void by_member(void) { struct table table = {lenient}; table.read(0); }
void positive_size(void) { fill(0, 4); }
void result(void) { find(); }
void qualified_result(void) { search(); }
