static int option;
static void hook(void) { option++; }
