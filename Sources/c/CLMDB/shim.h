// LMDB, the storage engine of the store.
#include <lmdb.h>
