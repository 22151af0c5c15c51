using System.Globalization;
using ActorCluster.Client.Backups;
using Amazon.S3;
using Amazon.S3.Model;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Cli.Tests.Places;

/// <summary>An unused folder in the server that <c>.ci/checks/s3</c> or <c>.ci/checks/azure</c> has started, behind a relay.</summary>
abstract class CloudServer(int port) : IAsyncDisposable
{
    public const string Bucket = "backups";

    readonly List<IDisposable> _places = [];

    public static IEnumerable<string> Running => new[] { "s3", "azure" }.Where(kind => PortOf(kind) is not null);

    public TcpRelay Relay { get; } = new(port);

    protected string Folder { get; } = Guid.NewGuid().ToString("N");

    protected string Endpoint => $"http://127.0.0.1:{Relay.Port}";

    public static CloudServer Connect(string kind) => kind == "s3" ? new SeaweedFs(PortOf(kind)!.Value) : new Azurite(PortOf(kind)!.Value);

    public CloudBackupPlace Open(string subfolder = "", string bucket = Bucket, string secret = "test-secret", FakeTimeProvider? time = null)
    {
        var place = CloudPlaces.Open(UrlOf($"{bucket}/{Folder}/{subfolder}"), Variables(secret).GetValueOrDefault);
        if (time is not null) place.Time = time;
        _places.Add(place);
        return place;
    }

    /// <summary>Returns whether the folder has parts of an incomplete upload.</summary>
    public abstract Task<bool> HasPartsAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var place in _places) place.Dispose();
        await Relay.DisposeAsync();
    }

    protected abstract string UrlOf(string path);

    /// <summary>Returns static credentials, so that no SDK searches for others.</summary>
    protected abstract Dictionary<string, string> Variables(string secret);

    static int? PortOf(string kind) => Environment.GetEnvironmentVariable($"TEST_{kind.ToUpperInvariant()}_PORT") is { } port
        ? int.Parse(port, CultureInfo.InvariantCulture)
        : null;

    sealed class SeaweedFs(int port) : CloudServer(port)
    {
        public override async Task<bool> HasPartsAsync()
        {
            var config = new AmazonS3Config { ServiceURL = Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1" };
            using var client = new AmazonS3Client("test", "test-secret", config);
            var response = await client.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = Bucket });
            return response.MultipartUploads?.Exists(upload => upload.Key.Contains(Folder, StringComparison.Ordinal)) == true;
        }

        protected override string UrlOf(string path) => $"s3://{path}";

        protected override Dictionary<string, string> Variables(string secret) => new()
        {
            ["AWS_ENDPOINT_URL_S3"] = Endpoint,
            ["AWS_REGION"] = "us-east-1",
            ["AWS_ACCESS_KEY_ID"] = "test",
            ["AWS_SECRET_ACCESS_KEY"] = secret,
        };
    }

    sealed class Azurite(int port) : CloudServer(port)
    {
        public override async Task<bool> HasPartsAsync()
        {
            var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2024_11_04);
            var container = new BlobContainerClient(ConnectionString("test-secret"), Bucket, options);
            return await CountAsync(BlobStates.Uncommitted) > await CountAsync(BlobStates.None);

            ValueTask<int> CountAsync(BlobStates states) => container.GetBlobsAsync(BlobTraits.None, states, Folder, Soon).CountAsync();
        }

        protected override string UrlOf(string path) => $"{Endpoint}/test/{path}";

        protected override Dictionary<string, string> Variables(string secret) =>
            new() { ["AZURE_STORAGE_CONNECTION_STRING"] = ConnectionString(secret) };

        string ConnectionString(string secret) =>
            $"AccountName=test;AccountKey={Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(secret))};BlobEndpoint={Endpoint}/test";
    }
}
