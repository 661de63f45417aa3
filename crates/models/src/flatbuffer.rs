//! Reads the tables of a FlatBuffers file by the numbers of their fields. An absent number is 0.

#[derive(Clone, Copy)]
pub(crate) struct Table<'a> {
    file: &'a [u8],
    start: usize,
}

impl<'a> Table<'a> {
    pub(crate) fn root(file: &'a [u8]) -> Option<Self> {
        Self { file, start: 0 }.follow(0)
    }

    pub(crate) fn byte(self, field: usize) -> u8 {
        self.place(field).and_then(|it| self.read(it)).map_or(0, u8::from_le_bytes)
    }

    pub(crate) fn number(self, field: usize) -> usize {
        self.place(field).and_then(|it| self.word(it)).unwrap_or(0)
    }

    pub(crate) fn table(self, field: usize) -> Option<Self> {
        self.follow(self.place(field)?)
    }

    pub(crate) fn bytes(self, field: usize) -> Option<&'a [u8]> {
        let (first, count) = self.vector(field)?;
        self.file.get(first..first + count)
    }

    pub(crate) fn numbers(self, field: usize) -> Option<Vec<usize>> {
        let (first, count) = self.vector(field)?;
        (0..count).map(|it| self.word(first + 4 * it)).collect()
    }

    pub(crate) fn tables(self, field: usize) -> Option<Vec<Self>> {
        let (first, count) = self.vector(field)?;
        (0..count).map(|it| self.follow(first + 4 * it)).collect()
    }

    /// Returns the place of the first element, and how many there are.
    fn vector(self, field: usize) -> Option<(usize, usize)> {
        let start = self.table(field)?.start;
        Some((start + 4, self.word(start)?))
    }

    /// A table points to a list, which has two sizes and then the offset of each field.
    fn place(self, field: usize) -> Option<usize> {
        let back = i32::from_le_bytes(self.read(self.start)?);
        let list = self.start.checked_add_signed(-(back as isize))?;
        let entry = |at: usize| Some(usize::from(u16::from_le_bytes(self.read(list + at)?)));
        let at = 4 + 2 * field;
        (at < entry(0)? && entry(at)? > 0).then_some(self.start + entry(at)?)
    }

    fn follow(self, at: usize) -> Option<Self> {
        Some(Self { start: at + self.word(at)?, ..self })
    }

    fn word(self, at: usize) -> Option<usize> {
        Some(u32::from_le_bytes(self.read(at)?) as usize)
    }

    fn read<const N: usize>(self, at: usize) -> Option<[u8; N]> {
        self.file.get(at..)?.first_chunk().copied()
    }
}
