// RocksDB's CRC-32C, with the instruction of SSE 4.2 where the processor has it. RocksDB itself
// decides that when it is compiled, and then fails on the default processors of many hypervisors.

#include "util/crc32c.h"

#ifndef __x86_64__
#include "util/crc32c.cc"
#else
#include <nmmintrin.h>

#define Extend ExtendWithTables
#include "util/crc32c.cc"
#undef Extend

namespace ROCKSDB_NAMESPACE::crc32c {

__attribute__((target("sse4.2"))) static uint32_t ExtendWithSse(uint32_t crc, const char* data,
                                                                size_t size) {
  uint64_t state = ~crc;
  for (; size >= 8; data += 8, size -= 8) state = _mm_crc32_u64(state, DecodeFixed64(data));
  for (; size > 0; data++, size--) state = _mm_crc32_u8(state, *data);
  return ~static_cast<uint32_t>(state);
}

uint32_t Extend(uint32_t crc, const char* data, size_t size) {
  return __builtin_cpu_supports("sse4.2") ? ExtendWithSse(crc, data, size)
                                          : ExtendWithTables(crc, data, size);
}

}  // namespace ROCKSDB_NAMESPACE::crc32c
#endif
