// expect: UNKNOWN
// run: --function leftmost --steplimit 2G
// output: accesses beyond a chain of 3 structures are not decided
struct tree { struct tree *left, *right; };
int leftmost(const struct tree *tree) {
  int path[8] = {0}, depth = 0;
  for (; tree; tree = tree->left) path[depth++] = 1;
  return path[0];
}
