// expect: TRUE
// run: --checks default,bool
// output: behaves as its declaration says
// output: the attribute 'pure' is true
#include <assert.h>
#include <stdlib.h>
__attribute__((access(write_only, 1, 2))) void fill(char *, unsigned);
__attribute__((access(read_only, 1))) void show(int *);
__attribute__((nonnull_if_nonzero(1, 2, 3))) void items(void *, int, int);
__attribute__((malloc, alloc_size(1), returns_nonnull)) void *allocate(size_t);
__attribute__((returns_nonnull, pure)) char *name(int *);
__attribute__((nonnull, noreturn, access(read_only, 1, 2))) void die(const char *, int);
void inner(int *_Nonnull *, int *_Nonnull[], int *_Nullable, void (*)(int *_Nonnull));
void text(char characters[static 2]);
struct list { _Bool is_open; int count; int items[] __attribute__((counted_by(count))); };
static _Noreturn void stop(void) { die("end", 4); }
static int load(int *cell) { return *cell; }
static int forward(int *cell) {
  int copy[1] = {*cell};
  if (copy[0] == 2) return load(copy);
  [[clang::musttail]] return load(cell + copy[0] - 1);
}

int main(int argc, char **argv) {
  char key[8] = {0};
  int index = 1;
  fill(key, 4);
  fill(key, argc & 3);
  show(&index);
  show(0);
  assert(key[4] == 0 && index == 1);
  assert(name(&index) && index == 1);
  items(0, 1, 0);
  inner(0, 0, 0, 0);
  text("a");
  struct list *list = allocate(sizeof *list + sizeof(int));
  *__builtin_counted_by_ref(list->items) = 0;
  list->items[list->count++] = forward(&index);
  list->is_open = argc;
  [[gnu::assume(list->count == 1 || list->is_open)]];
  free(list);
  stop();
}
