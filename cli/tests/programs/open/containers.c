// expect: FALSE
// run: --verbose
// output: violated [assertion] `assert(derived.size == 0)`
// output: violated [assertion] `assert(item.key == 0)`
// output: violated [assertion] `assert(device.state == 0)`
// output: violated [assertion] `assert(pair.second == 0)`
#include <assert.h>
#include <stddef.h>
struct base { int kind; };
struct derived { struct base base; int size; };
struct link { struct link *next; };
struct item { int key; struct link link; };
struct counter { int count; };
struct device { int state; struct counter users; };
void grow(struct base *), unlink_item(struct link *), put(struct counter *), clear(void *);
int choice(void);
int main(void) {
  struct derived derived = {{0}, 0};
  struct item item = {0, {0}};
  struct device device = {0, {offsetof(struct device, users)}};
  struct { int first, second; } pair = {0, 0};
  grow(&derived.base);
  unlink_item(&item.link);
  put(&device.users);
  clear(&pair.first);
  switch (choice()) {
  case 0: assert(derived.size == 0); break;
  case 1: assert(item.key == 0); break;
  case 2: assert(device.state == 0); break;
  case 3: assert(pair.second == 0); break;
  }
}
