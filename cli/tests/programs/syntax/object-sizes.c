// expect: TRUE
#include <assert.h>
struct { char name[4]; int more; } record;
int main(void) {
  char name[8];
  assert(__builtin_dynamic_object_size(name, 0) == 8);
  assert(__builtin_object_size(name + 2, 0) >= 6 && __builtin_object_size(record.name, 1) >= 4);
}
