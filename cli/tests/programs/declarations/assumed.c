// expect: TRUE
// output: the attribute 'alloc_size' is true
// output: the attribute 'counted_by' is true
// output: the attribute 'format' is true
// output: the attribute 'sentinel' is true
__attribute__((sentinel)) void join(const char *, ...);
__attribute__((format(printf, 1, 2), noreturn)) void die(const char *, ...);
struct view { int count; char *bytes __attribute__((counted_by(count))); };
static char pool[8];
static __attribute__((alloc_size(1))) char *take(int size) { return pool; }

int main(void) {
  struct view view = {1, take(1)};
  *view.bytes = 0;
  join("a", (char *)0);
  die("%d", 1);
}
