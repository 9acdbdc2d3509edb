// expect: FALSE
// output: error[stack-overflow]
static int third(void) { volatile char cells[3 << 20]; return cells[0] = 0; }
static int second(void) { volatile char cells[3 << 20]; return cells[0] = third(); }
int main(void) { volatile char cells[3 << 20]; return cells[0] = second(); }
