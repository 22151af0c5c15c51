using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;

namespace EdgeControlPlane.Tests;

/// <summary>Storage that takes connections and never answers holds nobody for ever.</summary>
public sealed class SilentStorageTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_ends_with_the_name_of_the_storage_and_the_timeout(bool isUpload)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var options = new S3Options { Endpoint = new Uri($"http://{silent.LocalEndpoint}"), AccessKey = "a", SecretKey = "s", Timeout = TimeSpan.FromSeconds(0.2) };
        using var artifacts = new S3Artifacts(options, TimeProvider.System);
        var call = isUpload ? artifacts.PutAsync("f", "hash", Modules.Hello, CancellationToken.None) : artifacts.DeleteAsync("f");
        var failure = await Assert.ThrowsAsync<AmazonServiceException>(() => call.WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.Equal($"{silent.LocalEndpoint} has not answered within 0.2 s", failure.Message);
    }
}
