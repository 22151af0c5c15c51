using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace EdgeControlPlane;

/// <summary>The <c>Artifacts:S3</c> configuration section. If it sets an endpoint, modules are stored there.</summary>
public sealed record S3Options
{
    /// <summary>The storage URL, such as <c>http://minio:9000</c>. Edge nodes must be able to reach it too.</summary>
    public Uri? Endpoint { get; init; }
    public string Bucket { get; init; } = "wasm-functions";
    public string Region { get; init; } = "us-east-1";
    public string AccessKey { get; init; } = "";
    public string SecretKey { get; init; } = "";

    /// <summary>The timeout for uploading a module or deleting a function's modules, including the SDK's retries.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary>Stores artifacts in an S3-compatible bucket. Nodes download them directly through presigned URLs that are valid for 15 minutes.</summary>
public sealed class S3Artifacts(S3Options options, TimeProvider time) : IArtifacts, IHealthCheck, IDisposable
{
    static readonly TimeSpan LinkLife = TimeSpan.FromMinutes(15);

    readonly AmazonS3Client _s3 = new(new BasicAWSCredentials(options.AccessKey, options.SecretKey), new AmazonS3Config
    {
        ServiceURL = options.Endpoint!.ToString(),
        AuthenticationRegion = options.Region,
        ForcePathStyle = true,
        RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
    });

    public Task PutAsync(string functionId, string hash, ReadOnlyMemory<byte> module, CancellationToken ct) => InTimeAsync(async end =>
    {
        using var content = new MemoryStream(module.ToArray(), writable: false);
        var request = new PutObjectRequest { BucketName = options.Bucket, Key = KeyOf(functionId, hash), InputStream = content };
        request.UseChunkEncoding = false; // Several S3-compatible servers reject the aws-chunked encoding.
        await _s3.PutObjectAsync(request, end);
    }, ct);

    public Task DeleteAsync(string functionId) => InTimeAsync(async end =>
    {
        var all = new ListObjectsV2Request { BucketName = options.Bucket, Prefix = $"{functionId}/" };
        await foreach (var module in _s3.Paginators.ListObjectsV2(all).S3Objects.WithCancellation(end))
            await _s3.DeleteObjectAsync(options.Bucket, module.Key, end);
    }, CancellationToken.None);

    public async Task<IResult> GetAsync(string functionId, string hash, CancellationToken ct)
    {
        var link = new GetPreSignedUrlRequest
        {
            BucketName = options.Bucket,
            Key = KeyOf(functionId, hash),
            Expires = (time.GetUtcNow() + LinkLife).UtcDateTime,
            Protocol = options.Endpoint!.Scheme == Uri.UriSchemeHttps ? Protocol.HTTPS : Protocol.HTTP,
        };
        return Results.Redirect(await _s3.GetPreSignedURLAsync(link));
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        await _s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = options.Bucket, MaxKeys = 1 }, cancellationToken);
        return HealthCheckResult.Healthy();
    }

    public void Dispose() => _s3.Dispose();

    /// <summary>
    /// Applies the timeout, which the SDK leaves to the callers of asynchronous methods (see its documentation of
    /// <see cref="ClientConfig.Timeout"/>).
    /// </summary>
    /// <exception cref="AmazonServiceException">The storage call failed or timed out.</exception>
    async Task InTimeAsync(Func<CancellationToken, Task> call, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(options.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            await call(either.Token);
        }
        catch (OperationCanceledException e) when (timeout.IsCancellationRequested)
        {
            throw new AmazonServiceException($"{options.Endpoint!.Authority} did not respond within {options.Timeout.TotalSeconds} s", e);
        }
    }

    static string KeyOf(string functionId, string hash) => $"{functionId}/{hash}.wasm";
}
