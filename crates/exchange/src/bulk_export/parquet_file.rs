//! Writes rows of one type to a Parquet file.

use std::{io::Write, sync::Arc};

use custos_core::Timestamp;
use parquet::{
    basic::Compression,
    data_type::{ByteArray, ByteArrayType, DataType, DoubleType, Int64Type},
    errors::Result,
    file::{
        metadata::KeyValue,
        properties::WriterProperties,
        writer::{SerializedColumnWriter, SerializedFileWriter},
    },
    schema::parser::parse_message_type,
};

/// Rows that are kept in memory.
const GROUP_ROWS: usize = 16_384;

/// The name of a column, and how its value is taken from a row.
pub(super) enum Column<T> {
    Text(&'static str, fn(&T) -> Option<String>),
    Texts(&'static str, fn(&T) -> Vec<String>),
    Integer(&'static str, fn(&T) -> Option<u64>),
    Signed(&'static str, fn(&T) -> Option<i64>),
    Float(&'static str, fn(&T) -> Option<f64>),
    Time(&'static str, fn(&T) -> Option<Timestamp>),
}

impl<T> Column<T> {
    fn declaration(&self) -> String {
        match self {
            Self::Text(name, _) => format!("optional binary {name} (STRING);"),
            Self::Texts(name, _) => format!(
                "required group {name} (LIST) {{ repeated group list {{ required binary element (STRING); }} }}"
            ),
            Self::Integer(name, _) => format!("optional int64 {name} (INTEGER(64, false));"),
            Self::Signed(name, _) => format!("optional int64 {name};"),
            Self::Float(name, _) => format!("optional double {name};"),
            Self::Time(name, _) => format!("optional int64 {name} (TIMESTAMP(MILLIS, true));"),
        }
    }

    fn write(&self, rows: &[T], out: &mut SerializedColumnWriter<'_>) -> Result<()> {
        let bytes = |text: String| ByteArray::from(text.into_bytes());
        match self {
            Self::Text(_, get) => write::<ByteArrayType, _>(out, rows, |it| get(it).map(bytes)),
            Self::Integer(_, get) => {
                write::<Int64Type, _>(out, rows, |it| get(it).map(u64::cast_signed))
            }
            Self::Signed(_, get) => write::<Int64Type, _>(out, rows, get),
            Self::Float(_, get) => write::<DoubleType, _>(out, rows, get),
            Self::Time(_, get) => {
                write::<Int64Type, _>(out, rows, |it| get(it).map(Timestamp::as_millis))
            }
            Self::Texts(_, get) => {
                let (mut values, mut defined, mut repeated) = (Vec::new(), Vec::new(), Vec::new());
                for list in rows.iter().map(get) {
                    // An empty list has one entry without a value.
                    for at in 0..list.len().max(1) {
                        defined.push(i16::from(!list.is_empty()));
                        repeated.push(i16::from(at > 0));
                    }
                    values.extend(list.into_iter().map(bytes));
                }
                out.typed::<ByteArrayType>()
                    .write_batch(&values, Some(&defined), Some(&repeated))
                    .map(drop)
            }
        }
    }
}

fn write<D: DataType, T>(
    out: &mut SerializedColumnWriter<'_>,
    rows: &[T],
    get: impl Fn(&T) -> Option<D::T>,
) -> Result<()> {
    let values: Vec<_> = rows.iter().map(get).collect();
    let defined: Vec<_> = values.iter().map(|it| i16::from(it.is_some())).collect();
    let values: Vec<_> = values.into_iter().flatten().collect();
    out.typed::<D>().write_batch(&values, Some(&defined), None).map(drop)
}

pub(super) struct ParquetFile<T: 'static, W: Write> {
    columns: &'static [Column<T>],
    writer: SerializedFileWriter<W>,
    rows: Vec<T>,
}

impl<T, W: Write + Send> ParquetFile<T, W> {
    pub(super) fn create(file: W, columns: &'static [Column<T>], version: u32) -> Result<Self> {
        let fields: String = columns.iter().map(Column::declaration).collect();
        let schema = parse_message_type(&format!("message custos {{ {fields} }}"))?;
        let version = KeyValue::new("custos.schema_version".to_owned(), version.to_string());
        let properties = WriterProperties::builder()
            .set_compression(Compression::SNAPPY)
            .set_key_value_metadata(Some(vec![version]));
        let writer =
            SerializedFileWriter::new(file, Arc::new(schema), Arc::new(properties.build()))?;
        Ok(Self { columns, writer, rows: Vec::new() })
    }

    pub(super) fn extend(&mut self, rows: impl IntoIterator<Item = T>) -> Result<()> {
        self.rows.extend(rows);
        if self.rows.len() >= GROUP_ROWS { self.flush() } else { Ok(()) }
    }

    /// Completes the file and returns its number of rows.
    pub(super) fn close(mut self) -> Result<i64> {
        self.flush()?;
        Ok(self.writer.finish()?.file_metadata().num_rows())
    }

    fn flush(&mut self) -> Result<()> {
        if self.rows.is_empty() {
            return Ok(());
        }
        let mut group = self.writer.next_row_group()?;
        for column in self.columns {
            let mut out = group.next_column()?.expect("the schema has each column");
            column.write(&self.rows, &mut out)?;
            out.close()?;
        }
        self.rows.clear();
        group.close().map(drop)
    }
}
