// SPDX-License-Identifier: Apache-2.0
// cudd-sys binds CUDD 3.0, in which these three are functions. In CUDD 2.5.1 they are macros.
#include <stdio.h>

#include "cudd.h"

DdNode *(Cudd_T)(DdNode *node) { return Cudd_T(node); }
DdNode *(Cudd_E)(DdNode *node) { return Cudd_E(node); }
int (Cudd_IsConstant)(DdNode *node) { return Cudd_IsConstant(node); }
