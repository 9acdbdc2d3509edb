// options: memory-leak
// function: main
// Only the loop that depends on a flag gets a check.
int is_running = 1;
int main(void) {
  while (is_running)
    for (int i = 0; i < 2; i++) __builtin_malloc(1);
}
