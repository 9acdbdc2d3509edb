// `task` gets a call that no execution makes; `unused` gets none.
void start(void (*)(void));
int x;
void task(void) { x = 1; }
void unused(void) { x = 2; }
int main(void) { start(task); }
