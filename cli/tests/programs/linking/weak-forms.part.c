int a = 2, b = 2, c = 2, _d = 2, zeroed, table[40] = {2, [39] = 7};
__attribute__((weak)) int strong = 2, both = 2;
int hook(void) { return 2; }
int (*pointer)(void) = hook;
int last(void) { return table[39]; }
