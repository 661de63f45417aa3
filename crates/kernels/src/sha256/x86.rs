//! The compression function for several streams. Unused lanes repeat a stream.

use std::{arch::x86_64::*, mem::transmute};

use super::{Block, State};

/// FIPS 180-4, section 4.2.2: the first 32 bits after the point in the cube roots of the primes.
static ROUND_CONSTANTS: [u32; 64] = {
    let (mut constants, mut count, mut number) = ([0; 64], 0, 2u128);
    while count < constants.len() {
        let mut divisor = 2;
        while !number.is_multiple_of(divisor) {
            divisor += 1;
        }
        if divisor == number {
            let (mut root, mut bit) = (0u128, 1 << 35);
            while bit > 0 {
                if (root | bit).pow(3) <= number << 96 {
                    root |= bit;
                }
                bit >>= 1;
            }
            constants[count] = root as u32;
            count += 1;
        }
        number += 1;
    }
    constants
};

/// Runs `$body` with `$i` from 0 to 15 as a constant, so that arrays stay in registers.
macro_rules! sixteen_times {
    ($i:ident, $body:block) => { sixteen_times!($i, $body, 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15) };
    ($i:ident, $body:block, $($n:literal)*) => { $({ let $i: usize = $n; $body })* };
}

/// The shuffle that reverses the bytes of each word.
#[target_feature(enable = "sse2")]
fn big_endian() -> __m128i {
    _mm_set_epi32(0x0c0d_0e0f, 0x0809_0a0b, 0x0405_0607, 0x0001_0203)
}

/// Alternates the SHA instructions of two streams, so that one runs while the other waits.
#[target_feature(enable = "sha,sse4.1")]
pub(super) fn two(streams: &mut [(&mut State, &[Block])]) {
    let both = [&streams[0], &streams[streams.len() - 1]];
    let mut states = both.map(|(state, _)| {
        let [a, b, c, d, e, f, g, h] = state.map(u32::cast_signed);
        [_mm_set_epi32(a, b, e, f), _mm_set_epi32(c, d, g, h)]
    });
    for (first, second) in both[0].1.iter().zip(both[1].1) {
        let before = states;
        // SAFETY: any bytes are valid vectors.
        let mut words = unsafe { transmute::<[Block; 2], [[__m128i; 4]; 2]>([*first, *second]) };
        sixteen_times!(i, {
            // SAFETY: any bytes are valid vectors.
            let constants =
                unsafe { transmute::<[u32; 4], __m128i>(ROUND_CONSTANTS.as_chunks().0[i]) };
            for ([abef, cdgh], w) in states.iter_mut().zip(&mut words) {
                w[i % 4] = if i < 4 {
                    _mm_shuffle_epi8(w[i % 4], big_endian())
                } else {
                    let early = _mm_sha256msg1_epu32(w[i % 4], w[(i + 1) % 4]);
                    let late = _mm_alignr_epi8::<4>(w[(i + 3) % 4], w[(i + 2) % 4]);
                    _mm_sha256msg2_epu32(_mm_add_epi32(early, late), w[(i + 3) % 4])
                };
                let input = _mm_add_epi32(w[i % 4], constants);
                *cdgh = _mm_sha256rnds2_epu32(*cdgh, *abef, input);
                *abef = _mm_sha256rnds2_epu32(*abef, *cdgh, _mm_shuffle_epi32::<0x0e>(input));
            }
        });
        for (now, before) in states.as_flattened_mut().iter_mut().zip(before.as_flattened()) {
            *now = _mm_add_epi32(*now, *before);
        }
    }
    for ((state, _), vectors) in streams.iter_mut().zip(states) {
        // SAFETY: any bytes are valid words.
        let [f, e, b, a, h, g, d, c] = unsafe { transmute::<[__m128i; 2], State>(vectors) };
        **state = [a, b, c, d, e, f, g, h];
    }
}

/// Combines vectors with an operation.
macro_rules! fold {
    ($op:ident: $only:expr) => { $only };
    ($op:ident: $first:expr, $($rest:expr),+) => { $op($first, fold!($op: $($rest),+)) };
}

/// The exclusive or of `$x` rotated right by each of `$bits`, and perhaps shifted right.
macro_rules! sigma {
    ($x:expr, rotate $($bits:literal)+ $(, shift $shift:literal)?) => {
        fold!(_mm256_xor_si256:
            $(_mm256_srli_epi32::<$bits>($x), _mm256_slli_epi32::<{ 32 - $bits }>($x)),+
            $(, _mm256_srli_epi32::<$shift>($x))?)
    };
}

/// Runs eight streams in the eight words of AVX2 registers.
#[target_feature(enable = "avx2")]
pub(super) fn eight(streams: &mut [(&mut State, &[Block])]) {
    use {_mm256_add_epi32 as add, _mm256_and_si256 as and, _mm256_xor_si256 as xor};

    let lanes: [_; 8] = std::array::from_fn(|lane| &streams[lane % streams.len()]);
    // SAFETY: any bytes are valid vectors.
    let states = unsafe { transmute::<[State; 8], [__m256i; 8]>(lanes.map(|it| *it.0)) };
    let mut state = transpose(states);
    let (inputs, swap) = (lanes.map(|it| it.1), _mm256_broadcastsi128_si256(big_endian()));
    for block in 0..inputs[0].len() {
        let mut halves = [[_mm256_setzero_si256(); 8]; 2];
        for (lane, input) in inputs.iter().enumerate() {
            _mm_prefetch::<_MM_HINT_T0>(input.as_ptr().wrapping_add(block + 2).cast());
            // SAFETY: any bytes are valid vectors.
            let [low, high] = unsafe { transmute::<Block, [__m256i; 2]>(input[block]) };
            halves[0][lane] = _mm256_shuffle_epi8(low, swap);
            halves[1][lane] = _mm256_shuffle_epi8(high, swap);
        }
        let mut words = [transpose(halves[0]), transpose(halves[1])];
        let (w, before) = (words.as_flattened_mut(), state);
        for (pass, constants) in ROUND_CONSTANTS.as_chunks::<16>().0.iter().enumerate() {
            sixteen_times!(i, {
                if pass > 0 {
                    let early = sigma!(w[(i + 1) % 16], rotate 7 18, shift 3);
                    let late = sigma!(w[(i + 14) % 16], rotate 17 19, shift 10);
                    w[i] = fold!(add: late, early, w[(i + 9) % 16], w[i]);
                }
                let [a, b, c, d, e, f, g, h] = state;
                let choice = xor(g, and(e, xor(f, g)));
                let majority = xor(b, and(xor(a, b), xor(b, c)));
                let constant = _mm256_set1_epi32(constants[i].cast_signed());
                let first = fold!(add: sigma!(e, rotate 6 11 25), choice, h, constant, w[i]);
                let second = add(sigma!(a, rotate 2 13 22), majority);
                state = [add(first, second), a, b, c, add(d, first), e, f, g];
            });
        }
        for (now, before) in state.iter_mut().zip(before) {
            *now = add(*now, before);
        }
    }
    // SAFETY: any bytes are valid words.
    let states = unsafe { transmute::<[__m256i; 8], [State; 8]>(transpose(state)) };
    streams.iter_mut().zip(states).for_each(|(stream, state)| *stream.0 = state);
}

/// Exchanges the rows and columns of eight times eight words.
#[inline]
#[target_feature(enable = "avx2")]
fn transpose(mut rows: [__m256i; 8]) -> [__m256i; 8] {
    for four in rows.as_chunks_mut::<4>().0 {
        let [a, b, c, d] = *four;
        let low = (_mm256_unpacklo_epi32(a, b), _mm256_unpacklo_epi32(c, d));
        let high = (_mm256_unpackhi_epi32(a, b), _mm256_unpackhi_epi32(c, d));
        *four = [
            _mm256_unpacklo_epi64(low.0, low.1),
            _mm256_unpackhi_epi64(low.0, low.1),
            _mm256_unpacklo_epi64(high.0, high.1),
            _mm256_unpackhi_epi64(high.0, high.1),
        ];
    }
    for i in 0..4 {
        let (top, bottom) = (rows[i], rows[i + 4]);
        rows[i] = _mm256_permute2x128_si256::<0x20>(top, bottom);
        rows[i + 4] = _mm256_permute2x128_si256::<0x31>(top, bottom);
    }
    rows
}
