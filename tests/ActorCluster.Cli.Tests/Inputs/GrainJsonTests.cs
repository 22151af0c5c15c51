using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Cli.Tests.Inputs;

/// <summary>The commands that read JSON for a grain accept a file as Windows saves it, and reject bytes that they would have to guess at.</summary>
public sealed class GrainJsonTests(HostedNode node) : IClassFixture<HostedNode>
{
    readonly CommandLine _ctl = new(node.Address);
    readonly string _identity = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task A_file_with_a_byte_order_mark_is_read(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        (await ReplaceAsync(encoding.GetBytes("\ufeff{\"value\": 40}\r\n"))).Succeeded();
        var reply = (await CallAsync(encoding.GetBytes("\ufeff{\"amount\": 2}\r\n"))).Succeeded();
        Assert.Equal("42", JsonElement.Parse(reply).GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("\"\u00e9\"")] // Windows-1252
    [InlineData("\u00ef\u00bb\u00bf\"\u00e9\"")] // the same after the mark of UTF-8
    [InlineData("{\0}\0")] // UTF-16 without a mark
    [InlineData("\u00ff\u00fe\"\0\0\u00d8\"\0")] // UTF-16 with an unpaired surrogate
    [InlineData("\u00ff\u00fe{\0}\0\n")] // UTF-16 that ends inside a character
    public async Task Other_bytes_are_rejected_with_a_request_for_UTF8(string bytes)
    {
        var file = Encoding.Latin1.GetBytes(bytes);
        (await CallAsync(file)).FailedWith(ActorCtl.Failed, "as UTF-8");
        (await ReplaceAsync(file)).FailedWith(ActorCtl.Failed, "as UTF-8");
    }

    [Fact]
    public async Task A_JSON_body_may_begin_with_a_byte_order_mark_and_the_value_of_a_key_keeps_it()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.HttpAddress()}/v1/") };
        var file = "\ufeff{\"amount\": 2}"u8.ToArray();
        using var json = new ByteArrayContent(file) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        using var called = await http.PostAsync($"grains/counter/{_identity}/CounterAdd", json);
        Assert.Equal(HttpStatusCode.OK, called.StatusCode);

        (await (_ctl with { Input = file }).RunAsync("kv", "put", _identity, "-")).Succeeded();
        Assert.Equal(file, await http.GetByteArrayAsync($"kv/{_identity}"));
    }

    Task<CommandResult> CallAsync(byte[] file) => (_ctl with { Input = file }).RunAsync("grain", "call", "counter", _identity, "CounterAdd", "-");

    Task<CommandResult> ReplaceAsync(byte[] file) =>
        (_ctl with { Input = file }).RunAsync("grain", "replace", "counter", _identity, "-", "--if-version", "any");
}
