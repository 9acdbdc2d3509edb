// expect: TRUE
// run: --function has_grandchild
struct tree { struct tree *left, *right; };
int has_grandchild(const struct tree *tree) { return tree->left && tree->left->right; }
