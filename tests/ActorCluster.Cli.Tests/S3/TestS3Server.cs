using System.Collections.Concurrent;
using System.Globalization;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Testing;

/// <summary>
/// A loopback server with one S3 bucket, and with the STS and SSO calls that issue temporary keys. Like several S3-compatible servers, it rejects
/// checksum trailers and the aws-chunked encoding, and by default ignores the condition of a write.
/// </summary>
sealed class TestS3Server : IAsyncDisposable
{
    public const string Bucket = "backups";
    public const string AccessKey = "permanent";
    public const string TemporaryKey = "temporary";

    readonly WebApplication _app;
    readonly ConcurrentDictionary<string, byte[]> _objects = new();
    readonly ConcurrentDictionary<string, SortedDictionary<int, byte[]>> _uploads = new();

    TestS3Server()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.Run(http => http.Request.Path.Value switch
        {
            "/" => AssumeRoleAsync(http),
            "/federation/credentials" => SignInAsync(http),
            _ => ServeObjectAsync(http),
        });
    }

    public string Url => _app.Urls.Single();

    /// <summary>Gets or sets which requests are denied although their access key is valid.</summary>
    public Func<HttpRequest, bool> Denies { get; set; } = _ => false;

    /// <summary>Gets or sets which requests fail as if a concurrent write were in progress.</summary>
    public Func<HttpRequest, bool> Conflicts { get; set; } = _ => false;

    public bool EnforcesConditions { get; set; }

    /// <summary>Gets the access key, date and region of the last S3 request.</summary>
    public string LastScope { get; private set; } = "";

    public int OpenUploads => _uploads.Count;

    public static async Task<TestS3Server> StartAsync()
    {
        var server = new TestS3Server();
        await server._app.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    async Task ServeObjectAsync(HttpContext http)
    {
        var (request, key) = (http.Request, http.Request.Path.Value!);
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        LastScope = request.Headers.Authorization.ToString().Split("Credential=")[^1].Split(',')[0];
        var isChunked = request.Headers["x-amz-content-sha256"].ToString().StartsWith("STREAMING", StringComparison.Ordinal);
        var isRejected = EnforcesConditions && request.Headers.IfNoneMatch == "*" && _objects.ContainsKey(key);
        if (LastScope.Split('/')[0] is not (AccessKey or TemporaryKey)) await FailAsync(http, 403, "InvalidAccessKeyId");
        else if (!request.Path.StartsWithSegments("/" + Bucket)) await FailAsync(http, 404, "NoSuchBucket");
        else if (Denies(request)) await FailAsync(http, 403, "AccessDenied");
        else if (isChunked || request.Headers.Keys.Any(IsChecksum)) await FailAsync(http, 400, "InvalidArgument");
        else if (request.Query.ContainsKey("uploads") || request.Query.ContainsKey("uploadId")) await ServeMultipartAsync(http, key, body.ToArray());
        else if (request.Query.ContainsKey("list-type")) await ListAsync(http);
        else if (Conflicts(request)) await FailAsync(http, 409, "ConditionalRequestConflict");
        else if (isRejected) await FailAsync(http, 412, "PreconditionFailed");
        else if (HttpMethods.IsPut(request.Method)) _objects[key] = body.ToArray();
        else if (_objects.TryGetValue(key, out var content)) await ServeRangeAsync(http, content);
        else await FailAsync(http, 404, "NoSuchKey");

        static bool IsChecksum(string header) => header.StartsWith("x-amz-checksum-", StringComparison.OrdinalIgnoreCase);
    }

    Task ListAsync(HttpContext http)
    {
        var root = $"/{Bucket}/";
        var keys = _objects.Keys.Where(key => key.StartsWith(root + http.Request.Query["prefix"], StringComparison.Ordinal));
        var contents = keys.Order(StringComparer.Ordinal).Select(key => new XElement("Contents", new XElement("Key", key[root.Length..])));
        return http.Response.WriteAsync(new XElement("ListBucketResult", contents).ToString());
    }

    static async Task ServeRangeAsync(HttpContext http, byte[] content)
    {
        var range = http.Request.GetTypedHeaders().Range!.Ranges.Single();
        if (range.From >= content.Length)
        {
            await FailAsync(http, 416, "InvalidRange");
            return;
        }

        http.Response.StatusCode = 206;
        await http.Response.Body.WriteAsync(content.AsMemory((int)range.From!..Math.Min(content.Length, (int)range.To! + 1)));
    }

    async Task ServeMultipartAsync(HttpContext http, string key, byte[] body)
    {
        if (http.Request.Query.ContainsKey("uploads"))
        {
            _uploads[key] = [];
            await http.Response.WriteAsync("<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>");
        }
        else if (HttpMethods.IsPut(http.Request.Method))
        {
            _uploads[key][int.Parse(http.Request.Query["partNumber"]!, CultureInfo.InvariantCulture)] = body;
            http.Response.Headers.ETag = "\"part\"";
        }
        else if (_uploads.TryRemove(key, out var parts) && HttpMethods.IsPost(http.Request.Method))
        {
            _objects[key] = [.. parts.Values.SelectMany(part => part)];
            await http.Response.WriteAsync("<CompleteMultipartUploadResult><ETag>whole</ETag></CompleteMultipartUploadResult>");
        }
    }

    static async Task AssumeRoleAsync(HttpContext http)
    {
        var action = (await http.Request.ReadFormAsync())["Action"];
        await http.Response.WriteAsync($"""
            <{action}Response><{action}Result><Credentials>
              <AccessKeyId>{TemporaryKey}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
              <Expiration>2099-01-01T00:00:00Z</Expiration>
            </Credentials><AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/backup/test</Arn></AssumedRoleUser>
            </{action}Result></{action}Response>
            """);
    }

    static Task SignInAsync(HttpContext http) => http.Response.WriteAsync(
        $$$"""{"roleCredentials":{"accessKeyId":"{{{TemporaryKey}}}","secretAccessKey":"s","sessionToken":"t","expiration":4070908800000}}""");

    static Task FailAsync(HttpContext http, int status, string code)
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync($"<Error><Code>{code}</Code><Message>The test server rejects the request.</Message></Error>");
    }
}
