// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// output: out of scope
static int *target;
void tick(void) { if (target) *target = 1; }
static void receive(void) { int buffer = 0; target = &buffer; }
int main(void) { receive(); }
