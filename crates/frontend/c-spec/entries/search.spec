# SPDX-License-Identifier: Apache-2.0
# <search.h> and <ndbm.h>.

struct hsearch_data: inspects table

# Trees. The keys belong to the program, and only its functions access them.
tsearch(key, root, compare): keeps key; updates *root?; calls compare(key, any); returns any;
    when root != 0 && *root != 0 { unchecked "the nodes of a tree" }
tfind(key, root, compare): reads *root?; calls compare(key, any); returns any;
    when root != 0 && *root != 0 { unchecked "the nodes of a tree" }
tdelete(key, root, compare): updates *root?; calls compare(key, any); returns any;
    when root != 0 && *root != 0 { unchecked "the nodes of a tree" }
twalk(root, visit): calls visit?(any, 0..3, 0..); unchecked "the nodes of a tree"
twalk_r(root, visit, argument): calls visit?(any, 0..3, argument); unchecked "the nodes of a tree"
tdestroy(root, release): calls release(any); unchecked "the nodes of a tree"

# Arrays
lfind(key, base, count, size, compare): reads *count; may read base[*count * size]?;
    calls compare(key, into base); returns null or into base; inspects nothing of base
lsearch(key, base, count, size, compare): may read key[size]; updates *count;
    may write base[(*count + 1) * size]; calls compare(key, into base); returns into base;
    inspects nothing of key

# Hash tables
hcreate(count):
hdestroy():
hsearch(item, action): keeps item; unchecked "the keys of a table"; returns any
hcreate_r(count, table): updates *table
hdestroy_r(table): updates *table; unchecked "the memory that a table owns"
hsearch_r(item, action, found, table): keeps item; updates *table; stores any in *found;
    unchecked "the keys of a table"

# An element starts with its two links, and has no declared type.
insque(element, previous): unsupported "a list that the library links"
remque(element): unsupported "a list that the library links"

# Databases. A key or a value is a structure with a pointer and a size.
dbm_open(path, flags, mode): reads string path; returns null or new handle DBM; changes descriptors
dbm_close(database): frees handle DBM database; changes descriptors
dbm_error, dbm_clearerr, dbm_firstkey, dbm_nextkey(database): uses handle DBM database
dbm_fetch, dbm_delete(database, key): uses handle DBM database; unchecked "the bytes of a key"
dbm_store(database, key, value, mode): uses handle DBM database;
    unchecked "the bytes of a key and a value"
