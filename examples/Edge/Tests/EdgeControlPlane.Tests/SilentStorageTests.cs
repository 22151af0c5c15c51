using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;

namespace EdgeControlPlane.Tests;

/// <summary>Requests time out when the storage accepts connections but never responds.</summary>
public sealed class SilentStorageTests : IDisposable
{
    readonly TcpListener _silent = new(IPAddress.Loopback, 0);

    public SilentStorageTests() => _silent.Start();

    string Endpoint => $"http://{_silent.LocalEndpoint}";

    string Silence => $"{_silent.LocalEndpoint} did not respond within 0.2 s";

    public void Dispose() => _silent.Dispose();

    [Fact]
    public async Task An_upload_returns_503_with_the_name_of_the_storage_and_the_timeout()
    {
        string[] settings = [$"Endpoint={Endpoint}", "AccessKey=a", "SecretKey=s", "Timeout=00:00:00.2"];
        var plane = new ControlPlane { Settings = [.. settings.Select(setting => $"--Artifacts:S3:{setting}")] };
        await plane.InitializeAsync();
        using var http = plane.Http;
        var made = await plane.CreateAsync<RegisteredFunction>("/api/v1/functions/register", new RegisterFunction { Name = "f" });
        var module = new ByteArrayContent(Modules.Hello);
        var response = await plane.SendAsync<ErrorBody>(HttpMethod.Post, made.UploadUrl, module, expected: HttpStatusCode.ServiceUnavailable);
        Assert.EndsWith(Silence, response.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removal_also_times_out()
    {
        var options = new S3Options { Endpoint = new Uri(Endpoint), AccessKey = "a", SecretKey = "s", Timeout = TimeSpan.FromSeconds(0.2) };
        using var artifacts = new S3Artifacts(options, TimeProvider.System);
        var failure = await Assert.ThrowsAsync<AmazonServiceException>(() => artifacts.DeleteAsync("f").WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.Equal(Silence, failure.Message);
    }
}
