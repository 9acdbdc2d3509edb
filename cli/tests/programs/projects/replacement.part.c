long get(int x) { return x; }
struct { long (*get)(int); } table = {.get = get};
long sum(void) {
  long total = table.get(1);
  { int get = 3; total += get; }
  return total + get(2);
}
