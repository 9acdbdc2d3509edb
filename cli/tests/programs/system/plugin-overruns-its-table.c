// expect: FALSE
// run: --stop-on-fail --sample host
// output: error[out-of-bounds-write]
// The second file is the module. It has a descriptor and a function, but no optional hook.
#include <dlfcn.h>
#include <stdio.h>

struct descriptor { int (*accepts)(int); };

int main(void) {
  void *module = dlopen("./plugin-overruns-its-table.part.so", RTLD_NOW);
  if (!module || dlsym(module, "optional_hook")) return 2;
  struct descriptor *descriptor = dlsym(module, "descriptor");
  void (*mark)(int) = (void (*)(int))dlsym(module, "mark");
  if (!descriptor || !mark) return 2;
  int slot = getchar();
  if (descriptor->accepts(slot)) mark(slot);
  return dlclose(module);
}
