// expect: UNKNOWN
// run: --list-open --preset absint
// output: # Draft for --specifications FILE
// output: open_log(path, flags): reads string path  # to do: the result
// output: receive(argument_1, buffer, size): updates buffer[size]?
// output: visit(options, each): reads *options; calls each(any, any)
// output: name_of(argument_1): returns null or static string
// no-output: close_log(
struct log *open_log(const char *path, int flags);
struct options { int depth; };
int receive(int, void *buffer, unsigned long size);
void visit(const struct options *options, int (*each)(int, int));
const char *name_of(int in);
void close_log(struct log *);
int main(void) {
  char buffer[8];
  struct log *log = open_log("log", 0);
  receive(0, buffer, sizeof buffer);
  visit(0, 0);
  char first = *name_of(1);
  close_log(log);
  return first;
}
