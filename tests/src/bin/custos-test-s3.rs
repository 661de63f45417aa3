//! An S3 server (`s3s-fs`) for tests with shards in buckets. Each subdirectory is a bucket, each
//! file in it an object.
//!
//! `custos-test-s3 DIR ADDRESS` takes the credentials from `AWS_ACCESS_KEY_ID` and
//! `AWS_SECRET_ACCESS_KEY`, and prints `ready ADDRESS`. It ends when its standard input is closed,
//! so that it does not outlive the test.

use std::{
    env, fs,
    net::SocketAddr,
    os::unix::fs::{FileExt, MetadataExt},
    path::PathBuf,
};

use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto::Builder,
};
use s3s::{
    Body, S3, S3Request, S3Response, S3Result,
    auth::SimpleAuth,
    dto,
    service::{S3Service, S3ServiceBuilder},
};
use tokio::{io, net::TcpListener};

#[tokio::main(worker_threads = 2)]
async fn main() {
    let mut args = env::args_os().skip(1);
    let dir = args.next().expect("a directory");
    let address = args.next().and_then(|text| text.into_string().ok()).expect("an address");
    let address: SocketAddr = address.parse().expect("an address such as 127.0.0.1:9000");
    let variable = |name| env::var(name).unwrap_or_else(|e| panic!("{name}: {e}"));
    let (key_id, secret) = (variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"));

    let files = s3s_fs::FileSystem::new(&dir).expect("the directory exists");
    let mut service = S3ServiceBuilder::new(QuickFiles { files, root: dir.into() });
    service.set_auth(SimpleAuth::from_single(key_id, secret));
    let listener = TcpListener::bind(address).await.expect("the address is free");
    println!("ready {address}");
    let (mut stdin, mut nowhere) = (io::stdin(), io::sink());
    tokio::select! {
        () = serve(listener, service.build()) => {}
        _ended = io::copy(&mut stdin, &mut nowhere) => {}
    }
}

async fn serve(listener: TcpListener, service: S3Service) {
    loop {
        let (socket, _) = listener.accept().await.expect("connections are accepted");
        // Otherwise a small body waits for the delayed acknowledgement of its headers.
        let _ = socket.set_nodelay(true);
        let service = service.clone();
        tokio::spawn(async move {
            let serving = Builder::new(TokioExecutor::new());
            // A client can disconnect at any time.
            let _ = serving.serve_connection(TokioIo::new(socket), service).await;
        });
    }
}

/// The operations of `s3s-fs` that Custos uses, with quicker reads and listings.
///
/// `s3s-fs` switches threads for every 4 KiB that it reads, and for every directory of the bucket in
/// a listing. On a busy machine, one request then takes seconds.
struct QuickFiles {
    files: s3s_fs::FileSystem,
    root: PathBuf,
}

type Response<T> = S3Result<S3Response<T>>;

#[tonic::async_trait]
impl S3 for QuickFiles {
    async fn get_object(
        &self,
        request: S3Request<dto::GetObjectInput>,
    ) -> Response<dto::GetObjectOutput> {
        let path = self.root.join(&request.input.bucket).join(&request.input.key);
        let (file, range) = (fs::File::open(&path), request.input.range);
        let mut response = self.files.get_object(request).await?;
        let read_at_once = || {
            let (file, current) = (file.ok()?, fs::metadata(&path).ok()?);
            // The headers can be those of an object that has replaced the open file.
            let len = file.metadata().ok().filter(|it| it.ino() == current.ino())?.len();
            let range = range.map_or(Ok(0..len), |it| it.check(len)).ok()?;
            let mut bytes = vec![0; usize::try_from(range.end - range.start).ok()?];
            file.read_exact_at(&mut bytes, range.start).ok()?;
            Some(Body::from(bytes).into())
        };
        response.output.body = read_at_once().or(response.output.body);
        Ok(response)
    }

    async fn list_objects_v2(
        &self,
        mut request: S3Request<dto::ListObjectsV2Input>,
    ) -> Response<dto::ListObjectsV2Output> {
        // With a delimiter, `s3s-fs` skips the directories outside the prefix. No key has this one.
        let delimiter = request.input.delimiter.clone();
        request.input.delimiter.get_or_insert_with(|| "\0".to_owned());
        let mut response = self.files.list_objects_v2(request).await?;
        response.output.delimiter = delimiter;
        Ok(response)
    }

    async fn abort_multipart_upload(
        &self,
        request: S3Request<dto::AbortMultipartUploadInput>,
    ) -> Response<dto::AbortMultipartUploadOutput> {
        self.files.abort_multipart_upload(request).await
    }

    async fn complete_multipart_upload(
        &self,
        request: S3Request<dto::CompleteMultipartUploadInput>,
    ) -> Response<dto::CompleteMultipartUploadOutput> {
        self.files.complete_multipart_upload(request).await
    }

    async fn create_multipart_upload(
        &self,
        request: S3Request<dto::CreateMultipartUploadInput>,
    ) -> Response<dto::CreateMultipartUploadOutput> {
        self.files.create_multipart_upload(request).await
    }

    async fn delete_object(
        &self,
        request: S3Request<dto::DeleteObjectInput>,
    ) -> Response<dto::DeleteObjectOutput> {
        self.files.delete_object(request).await
    }

    async fn head_bucket(
        &self,
        request: S3Request<dto::HeadBucketInput>,
    ) -> Response<dto::HeadBucketOutput> {
        self.files.head_bucket(request).await
    }

    async fn put_object(
        &self,
        request: S3Request<dto::PutObjectInput>,
    ) -> Response<dto::PutObjectOutput> {
        self.files.put_object(request).await
    }

    async fn upload_part(
        &self,
        request: S3Request<dto::UploadPartInput>,
    ) -> Response<dto::UploadPartOutput> {
        self.files.upload_part(request).await
    }
}
