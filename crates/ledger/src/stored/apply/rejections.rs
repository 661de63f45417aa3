//! `0x44 ‖ hash of an attempt (16)` → start of its period (i64) ‖ attempts in it (u64).

use custos_core::Timestamp;

use crate::{Kv, stored::prefix};

/// Of equal attempts in one period, so many get an entry each.
const ENTERED_MAX: u64 = 16;
const PERIOD_DAYS: u32 = 1;

/// Counts a rejected attempt. Returns for how many equal attempts its entry stands, or `None` if it
/// needs no entry. After the first ones, only those get one whose number is a power of two.
pub(crate) fn count(kv: &mut impl Kv, attempt: &[u8; 16], now: Timestamp) -> Option<u64> {
    let key = [&[prefix::REJECTIONS][..], attempt].concat();
    let (mut since, earlier) = kv.get(&key).map_or((now, 0), |value| {
        let ([since, count], []) = value.as_chunks() else { panic!("two numbers are stored") };
        (Timestamp::from_millis(i64::from_be_bytes(*since)), u64::from_be_bytes(*count))
    });
    let unentered = if earlier > ENTERED_MAX { earlier - (1 << earlier.ilog2()) } else { 0 };
    let mut count = earlier + 1;
    if since.plus_days(PERIOD_DAYS) <= now {
        (since, count) = (now, 1);
    }
    kv.put(&key, [since.as_millis().to_be_bytes(), count.to_be_bytes()].concat());
    (count <= ENTERED_MAX || count.is_power_of_two()).then_some(unentered + 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryKv;

    #[test]
    fn i4_i10_few_entries_count_all_attempts() {
        let (mut kv, now) = (MemoryKv::default(), Timestamp::from_millis(0));
        let mut entries: Vec<_> = (0..1000).filter_map(|_| count(&mut kv, &[0; 16], now)).collect();
        assert_eq!(entries[15..], [1, 16, 32, 64, 128, 256]);
        assert_eq!(count(&mut kv, &[1; 16], now), Some(1), "a flood hides no other attempt");
        entries.extend(count(&mut kv, &[0; 16], now.plus_days(1)));
        assert_eq!(entries.iter().sum::<u64>(), 1001);
        assert_eq!(count(&mut kv, &[0; 16], now.plus_days(1)), Some(1));
    }
}
