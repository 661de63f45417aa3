//! The field GF(2⁸) of `reed-solomon-erasure`, for every processor.
//!
//! On x86-64, the library compiles its kernel for Haswell, and calls it without a check. This
//! type calls it only where it can run, and otherwise looks each product up in the library's table.

use custos_kernels::Features;
use reed_solomon_erasure::{Field, galois_8};

/// The same arithmetic as [`galois_8::Field`].
pub(crate) struct Gf256;

impl Field for Gf256 {
    const ORDER: usize = 256;
    type Elem = u8;

    fn add(a: u8, b: u8) -> u8 {
        galois_8::add(a, b)
    }

    fn mul(a: u8, b: u8) -> u8 {
        galois_8::mul(a, b)
    }

    fn div(a: u8, b: u8) -> u8 {
        galois_8::div(a, b)
    }

    fn exp(a: u8, n: usize) -> u8 {
        galois_8::exp(a, n)
    }

    fn zero() -> u8 {
        0
    }

    fn one() -> u8 {
        1
    }

    fn nth_internal(n: usize) -> u8 {
        galois_8::Field::nth_internal(n)
    }

    fn mul_slice(factor: u8, input: &[u8], output: &mut [u8]) {
        if Features::in_use().has_vector_parity() {
            galois_8::mul_slice(factor, input, output);
        } else {
            output.fill(0);
            add_products(factor, input, output);
        }
    }

    fn mul_slice_add(factor: u8, input: &[u8], output: &mut [u8]) {
        if Features::in_use().has_vector_parity() {
            galois_8::mul_slice_xor(factor, input, output);
        } else {
            add_products(factor, input, output);
        }
    }
}

fn add_products(factor: u8, input: &[u8], output: &mut [u8]) {
    assert_eq!(input.len(), output.len());
    let products = &galois_8::MUL_TABLE[usize::from(factor)];
    for (sum, byte) in output.iter_mut().zip(input) {
        *sum ^= products[usize::from(*byte)];
    }
}

#[cfg(test)]
mod tests {
    use std::{env, process::Command};

    use super::*;

    #[test]
    fn slices_are_multiplied_like_single_bytes() {
        let input: Vec<u8> = (0..=255).cycle().take(301).collect();
        for factor in 0..=255 {
            let products: Vec<u8> = input.iter().map(|it| galois_8::mul(factor, *it)).collect();
            let mut output = vec![0x5a; input.len()];
            Gf256::mul_slice(factor, &input, &mut output);
            assert_eq!(output, products, "{factor}");
            Gf256::mul_slice_add(factor ^ 1, &input, &mut output);
            assert_eq!(output, input, "{factor}");
        }
    }

    /// A process reads the mask only once, so this starts another.
    #[test]
    fn the_code_is_the_same_without_avx2() {
        let output = Command::new(env::current_exe().unwrap())
            .args(["slices_are_multiplied", "the_parity_matrix_is"])
            .env("CUSTOS_CPU_MASK", "avx2")
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && text.contains(" 2 passed"), "{text}");
    }
}
