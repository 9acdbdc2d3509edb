static char marks[4];

static int accepts(int slot) { return 0 <= slot && slot <= 4; }

struct descriptor { int (*accepts)(int); } descriptor = {accepts};

void mark(int slot) { marks[slot] = 1; }
