// Builds, reverses and frees a list of any length without undefined behaviour or leaks.
#include <stdbool.h>
#include <stdlib.h>

int nondet_int(void);
bool nondet_bool(void);

struct node {
  int value;
  struct node *next;
};

static struct node *reverse(struct node *list) {
  struct node *reversed = NULL;
  while (list) {
    struct node *rest = list->next;
    list->next = reversed;
    reversed = list;
    list = rest;
  }
  return reversed;
}

static void destroy(struct node *list) {
  while (list) {
    struct node *rest = list->next;
    free(list);
    list = rest;
  }
}

int main(void) {
  struct node *list = NULL;
  while (nondet_bool()) {
    struct node *node = malloc(sizeof *node);
    if (!node) break;
    node->value = nondet_int();
    node->next = list;
    list = node;
  }
  destroy(reverse(list));
}
