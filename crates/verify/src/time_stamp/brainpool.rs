//! Verifies ECDSA on the Brainpool curves (RFC 5639), which aws-lc-rs does not offer. All values are
//! public, so the arithmetic need not take constant time.

use num_bigint::BigInt;

use super::der::{Der, INTEGER, SEQUENCE};

/// The curve y² = x³ + ax + b modulo `p`, with the generator (`x`, `y`) of the prime order `q`.
pub(super) struct Curve {
    p: &'static str,
    a: &'static str,
    b: &'static str,
    x: &'static str,
    y: &'static str,
    q: &'static str,
}

pub(super) const P256: Curve = Curve {
    p: "a9fb57dba1eea9bc3e660a909d838d726e3bf623d52620282013481d1f6e5377",
    a: "7d5a0975fc2c3057eef67530417affe7fb8055c126dc5c6ce94a4b44f330b5d9",
    b: "26dc5c6ce94a4b44f330b5d9bbd77cbf958416295cf7e1ce6bccdc18ff8c07b6",
    x: "8bd2aeb9cb7e57cb2c4b482ffc81b7afb9de27e1e3bd23c23a4453bd9ace3262",
    y: "547ef835c3dac4fd97f8461a14611dc9c27745132ded8e545c1d54c72f046997",
    q: "a9fb57dba1eea9bc3e660a909d838d718c397aa3b561a6f7901e0e82974856a7",
};
pub(super) const P384: Curve = Curve {
    p: "8cb91e82a3386d280f5d6f7e50e641df152f7109ed5456b412b1da197fb71123\
        acd3a729901d1a71874700133107ec53",
    a: "7bc382c63d8c150c3c72080ace05afa0c2bea28e4fb22787139165efba91f90f\
        8aa5814a503ad4eb04a8c7dd22ce2826",
    b: "04a8c7dd22ce28268b39b55416f0447c2fb77de107dcd2a62e880ea53eeb62d5\
        7cb4390295dbc9943ab78696fa504c11",
    x: "1d1c64f068cf45ffa2a63a81b7c13f6b8847a3e77ef14fe3db7fcafe0cbd10e8\
        e826e03436d646aaef87b2e247d4af1e",
    y: "8abe1d7520f9c2a45cb1eb8e95cfd55262b70b29feec5864e19c054ff9912928\
        0e4646217791811142820341263c5315",
    q: "8cb91e82a3386d280f5d6f7e50e641df152f7109ed5456b31f166e6cac0425a7\
        cf3ab6af6b7fc3103b883202e9046565",
};
pub(super) const P512: Curve = Curve {
    p: "aadd9db8dbe9c48b3fd4e6ae33c9fc07cb308db3b3c9d20ed6639cca70330871\
        7d4d9b009bc66842aecda12ae6a380e62881ff2f2d82c68528aa6056583a48f3",
    a: "7830a3318b603b89e2327145ac234cc594cbdd8d3df91610a83441caea9863bc\
        2ded5d5aa8253aa10a2ef1c98b9ac8b57f1117a72bf2c7b9e7c1ac4d77fc94ca",
    b: "3df91610a83441caea9863bc2ded5d5aa8253aa10a2ef1c98b9ac8b57f1117a7\
        2bf2c7b9e7c1ac4d77fc94cadc083e67984050b75ebae5dd2809bd638016f723",
    x: "81aee4bdd82ed9645a21322e9c4c6a9385ed9f70b5d916c1b43b62eef4d0098e\
        ff3b1f78e2d0d48d50d1687b93b97d5f7c6d5047406a5e688b352209bcb9f822",
    y: "7dde385d566332ecc0eabfa9cf7822fdf209f70024a57b1aa000c55b881f8111\
        b2dcde494a5f485e5bca4bd88a2763aed1ca2b2fa8f0540678cd1e0f3ad80892",
    q: "aadd9db8dbe9c48b3fd4e6ae33c9fc07cb308db3b3c9d20ed6639cca70330870\
        553e5c414ca92619418661197fac10471db1d381085ddaddb58796829ca90069",
};

/// Projective coordinates, which can be negative. The last is zero for the point at infinity.
type Point = [BigInt; 3];

fn number(bytes: &[u8]) -> BigInt {
    BigInt::from_bytes_be(num_bigint::Sign::Plus, bytes)
}

impl Curve {
    /// `key` has both coordinates. Returns `None` unless the signature is valid.
    pub(super) fn verify(&self, key: &[u8], digest: &[u8], signature: &[u8]) -> Option<()> {
        let [p, a, b, x, y, q] = [self.p, self.a, self.b, self.x, self.y, self.q]
            .map(|it| BigInt::parse_bytes(it.as_bytes(), 16).expect("a constant"));
        let (size, generator) = (self.p.len() / 2, [x, y, 1.into()]);
        let (x, y) = key.split_at_checked(size).filter(|(_, y)| y.len() == size)?;
        let (x, y) = (number(x), number(y));
        let is_on_curve = (x.pow(3) + &a * &x + b - y.pow(2)) % &p == BigInt::ZERO;
        let key = (is_on_curve && x < p && y < p).then(|| [x, y, 1.into()])?;

        let mut pair = Der(signature).enter(SEQUENCE).ok()?;
        let mut scalar = || {
            let value = BigInt::from_signed_bytes_be(pair.enter(INTEGER).ok()?.0);
            (BigInt::ZERO < value && value < q).then_some(value)
        };
        let (r, s) = (scalar()?, scalar()?);
        let (hash, inverse) = (number(digest.get(..size).unwrap_or(digest)), s.modinv(&q)?);
        let terms = [(hash * &inverse % &q, generator), (&r * &inverse % &q, key)];

        let mut sum = [0, 1, 0].map(BigInt::from);
        for bit in (0..q.bits()).rev() {
            sum = add(&sum, &sum, &a, &p);
            for (_, point) in terms.iter().filter(|(factor, _)| factor.bit(bit)) {
                sum = add(&sum, point, &a, &p);
            }
        }
        let [x, _, z] = sum.map(|it| (it + &p) % &p);
        (x * z.modinv(&p)? % &p % &q == r).then_some(())
    }
}

/// Adds two points with the chord or tangent through them, whose slope is `rise / run`.
fn add(first: &Point, second: &Point, a: &BigInt, p: &BigInt) -> Point {
    let ([x1, y1, z1], [x2, y2, z2]) = (first, second);
    if *z1 == BigInt::ZERO {
        return second.clone();
    }
    // From here on, both points have the denominator `z`.
    let [x1, y1, x2, y2, z] = [x1 * z2, y1 * z2, x2 * z1, y2 * z1, z1 * z2].map(|it| it % p);
    let (mut rise, mut run) = ((y2 - &y1) % p, (&x2 - &x1) % p);
    if rise == BigInt::ZERO && run == BigInt::ZERO {
        (rise, run) = ((&x1 * &x1 * 3_u8 + a * &z * &z) % p, &y1 * &z * 2_u8 % p);
    }
    let square = &run * &run % p;
    let cube = &square * &run % p;
    let x = (&rise * &rise * &z - &square * (&x1 + x2)) % p;
    [run * &x, rise * (square * x1 - x) - &cube * y1, cube * z].map(|it| it % p)
}
