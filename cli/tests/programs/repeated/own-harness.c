// expect: TRUE
// run: --function with_inputs
// run: --function with_goal
// run: --function scenario
// run: --function with_parameter
// run: --function asserts_a_result
// no-output: again and again
#include <assert.h>
#include <cpa.h>
static int stack[4], top;
static void push(int value) { stack[top++] = value; }
void with_inputs(void) { push(cpa_nondet_int()), top++; }
void with_goal(void) { top++, assert(top == 1); }
void scenario(void) { push(1), push(2), assert(top == 2); }
static int pushed(void) { return push(1), top; }
void asserts_a_result(void) { cpa_assert(pushed() == 1); }
void with_parameter(int value) { push(value), assert(stack[0] == value); }
