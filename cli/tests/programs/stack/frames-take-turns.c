// expect: TRUE
// no-output: the stack has
static int one(void) { char cells[5 << 20]; return cells[0] = 0; }
static int other(void) { char cells[5 << 20]; return cells[0] = 0; }
int main(void) { one(); return other(); }
