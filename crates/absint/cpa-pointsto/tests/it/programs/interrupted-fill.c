// A handler can see a pointer half cleared only if it reads that pointer.
void (*signal(int, void (*)(int)))(int);
int target;
struct holder { int *pointer; } watched = {&target}, unwatched = {&target};
static void look(int number) {
  int *pointer = watched.pointer;
  if (pointer) number = *pointer; // ALARM
}
int main(void) {
  signal(2, look);
  memset(&watched, 0, sizeof watched);
  memset(&unwatched, 0, sizeof unwatched);
  int *pointer = unwatched.pointer;
  return pointer ? *pointer : 0;
}
