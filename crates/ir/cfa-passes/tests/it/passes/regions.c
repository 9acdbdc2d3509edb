// Nothing reads `dead`, so its store is removed.
int live[2], dead[2];
int main(void) { *live = 1; *dead = 2; return *live; }
