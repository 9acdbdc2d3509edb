// expect: TRUE
struct node { const struct node *left, *right; };

static unsigned size(const struct node *node) { return node ? 1 + size(node->left) + size(node->right) : 0; }

int main(void) {
  struct node leaf = {0, 0}, inner = {&leaf, 0}, root = {&inner, &leaf};
  return size(&root) != 4;
}
