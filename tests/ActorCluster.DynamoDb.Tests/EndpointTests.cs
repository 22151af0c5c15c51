using System.IO.Compression;
using System.IO.Hashing;
using System.Net;
using System.Text;
using System.Text.Json;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests the endpoint's protocol behavior that is common to all operations.</summary>
public class EndpointTests
{
    [Fact]
    public async Task An_unknown_operation_gets_the_response_that_DynamoDB_gives()
    {
        var node = await SharedApi.GetAsync();
        var (status, answer) = await node.SendAsync("Nothing", "{}");

        Assert.Equal((400, "com.amazon.coral.service#UnknownOperationException"), (status, answer.GetProperty("__type").GetString()));
    }

    [Fact]
    public async Task A_response_carries_its_checksum_and_the_request_id()
    {
        var node = await SharedApi.GetAsync();
        using var http = new HttpClient();
        using var response = await http.PostAsync(node.Node.DynamoDb, new StringContent("{}"));
        var body = await response.Content.ReadAsStringAsync();

        Assert.Equal(
            Crc32.HashToUInt32(Encoding.UTF8.GetBytes(body)).ToString(System.Globalization.CultureInfo.InvariantCulture),
            Assert.Single(response.Headers.GetValues("x-amz-crc32")));
        Assert.Equal(52, Assert.Single(response.Headers.GetValues("x-amzn-RequestId")).Length);
        Assert.Equal("application/x-amz-json-1.0", response.Content.Headers.ContentType!.MediaType);
    }

    [Theory]
    [InlineData("/", HttpStatusCode.OK)]
    [InlineData("/?probe=1", HttpStatusCode.OK)]
    [InlineData("/health/ready", HttpStatusCode.NotFound)]
    [InlineData("/index.htm", HttpStatusCode.NotFound)]
    public async Task Only_the_root_path_responds_to_GET(string path, HttpStatusCode status)
    {
        using var http = new HttpClient { BaseAddress = (await SharedApi.GetAsync()).Node.DynamoDb };
        using var response = await http.GetAsync(path);

        Assert.Equal(status, response.StatusCode);
    }

    [Theory]
    [InlineData("gzip", 200_000, "gzip")]
    [InlineData("deflate", 5000, "deflate")]
    [InlineData("br, identity, deflate, gzip", 5000, "deflate")]
    [InlineData("GZIP;q=0.8, deflate;q=0.5", 5000, "gzip")]
    [InlineData("*", 5000, "gzip")]
    [InlineData("*, gzip;q=0.5", 5000, "deflate")]
    [InlineData("gzip;q=0", 5000, null)]
    [InlineData("identity", 5000, null)]
    [InlineData("", 200_000, null)]
    [InlineData("gzip", 3000, null)]
    public async Task A_large_response_is_compressed_on_request_and_its_checksum_covers_the_bytes_sent(string accepted, int length, string? encoding)
    {
        var (node, table, text) = (await SharedApi.GetAsync(), await ShopTable.CreateAsync(), new string('x', length));
        await node.Client.PutItemAsync(table, new(ShopTable.Item("a", "1")) { ["text"] = new(text) });
        using var http = new HttpClient { DefaultRequestHeaders = { { "X-Amz-Target", "DynamoDB_20120810.Scan" } } };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Accept-Encoding", accepted);

        using var response = await http.PostAsync(node.Node.DynamoDb, new StringContent($$"""{"TableName":"{{table}}"}"""));

        var sent = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal(encoding, response.Content.Headers.ContentEncoding.SingleOrDefault());
        Assert.Equal($"{Crc32.HashToUInt32(sent)}", Assert.Single(response.Headers.GetValues("x-amz-crc32")));
        await using Stream body = encoding switch
        {
            "gzip" => new GZipStream(new MemoryStream(sent), CompressionMode.Decompress),
            "deflate" => new ZLibStream(new MemoryStream(sent), CompressionMode.Decompress),
            _ => new MemoryStream(sent),
        };
        using var json = await JsonDocument.ParseAsync(body);
        Assert.Equal(text, json.RootElement.GetProperty("Items")[0].GetProperty("text").GetProperty("S").GetString());
    }
}
