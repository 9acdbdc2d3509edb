// options: competition
// function: main
// The pointer may select `counted`, whose type is wrong, but not `measured`.
void counted(int count) {}
void measured(double length) {}
void *stored = counted, *other = measured;
int main(void) { ((void (*)(void))stored)(); }
