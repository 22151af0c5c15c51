using System.Net;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Cluster.Tests.Typed;

// The same grains, called with JSON by programs in any language.
public partial class TypedGrainTests
{
    [Fact]
    public async Task Methods_of_a_service_take_and_return_protobufs_JSON()
    {
        Assert.Equal("500", (await CallAsync("account/joe/Deposit", """{"cents":500}""")).GetProperty("cents").GetString());
        Assert.Equal("380", (await CallAsync("account/joe/withdraw", """{"cents":"120"}""")).GetProperty("cents").GetString());
        Assert.Equal("3", (await CallAsync("account/joe/Balance", "")).GetProperty("euros").GetString());
        Assert.Empty((await CallAsync("account/joe/add_owner", """{"name":"Joe"}""")).EnumerateObject());
    }

    [Fact]
    public async Task Methods_of_an_interface_take_and_return_what_System_Text_Json_writes()
    {
        Assert.Equal(3, (await CallAsync("wallet/a%2Fb/Put", """{"Currency":"SEK","Count":3}""")).GetProperty("Count").GetInt32());
        await CallAsync("wallet/a%2Fb/Swap", """{"from":"SEK","count":1}""");
        Assert.Equal(2, (await CallAsync("wallet/a%2Fb/Find", "\"SEK\"")).GetProperty("Count").GetInt32());
        Assert.Equal(new Coins("EUR", 1), await bank.Grains.Wallet("a/b").Find("EUR"));
        Assert.Equal(JsonValueKind.Null, (await CallAsync("wallet/a%2Fb/Find", "\"NOK\"")).ValueKind);
    }

    [Fact]
    public async Task A_call_with_an_idempotency_key_takes_effect_once_and_keeps_its_response()
    {
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("70", (await CallAsync("account/kim/Deposit", """{"cents":70}""", "k1")).GetProperty("cents").GetString());
            // This call changes nothing the first time, and would fail the second time.
            await CallAsync("account/kim/Disown", "", "k2");
        }

        Assert.Equal("10", (await CallAsync("account/kim/Withdraw", """{"cents":60}""", "k3")).GetProperty("cents").GetString());
        // the handler would reject it now
        Assert.Equal("10", (await CallAsync("account/kim/Withdraw", """{"cents":60}""", "k3")).GetProperty("cents").GetString());
        Assert.Equal("70", (await CallAsync("account/kai/Deposit", """{"cents":70}""", "k1")).GetProperty("cents").GetString());
        await FailsAsync("account/kim/Deposit", """{"cents":71}""", HttpStatusCode.Conflict, "Conflict", "another request", "k1");
    }

    [Fact]
    public async Task An_invalid_call_reports_the_reason()
    {
        await FailsAsync("nothing/x/Do", "", HttpStatusCode.NotFound, "UnknownKind", "registered kinds: account,");
        await FailsAsync("account/x/Do", "", HttpStatusCode.NotFound, "UnknownKind", "available methods: Deposit,");
        await FailsAsync("account/x/Deposit", "{", HttpStatusCode.BadRequest, "MalformedJson", "");
        await FailsAsync("account/x/Deposit", """{"euros":1}""", HttpStatusCode.BadRequest, "InvalidArgument", "euros");
        await FailsAsync("wallet/x/Put", """{"Currency":"SEK","Count":"many"}""", HttpStatusCode.BadRequest, "InvalidArgument", "Count");
        await FailsAsync("account/x/Withdraw", """{"cents":1}""", HttpStatusCode.InternalServerError, "GrainFailed", "no credit");
        await FailsAsync("wallet/x/Put", """{"Currency":"ROCK","Count":1}""", HttpStatusCode.Forbidden, "Refused", "ROCK is no currency, caller");
        await FailsAsync("wallet/x/Find", "\"SEK\"", HttpStatusCode.BadRequest, "InvalidArgument", "255", new string('k', 256));
    }

    [Fact]
    public async Task The_API_lists_the_methods_and_locates_a_grain()
    {
        using var http = Http();
        using var kinds = JsonDocument.Parse(await http.GetStringAsync("grains"));
        var account = kinds.RootElement.GetProperty("kinds").EnumerateArray().Single(k => k.GetProperty("kind").GetString() == "account");
        var deposit = account.GetProperty("methods").EnumerateArray().Single(m => m.GetProperty("name").GetString() == "Deposit");
        Assert.Equal("int64", deposit.GetProperty("takes").GetProperty("properties").GetProperty("cents").GetProperty("format").GetString());
        Assert.Contains("greeter", kinds.RootElement.GetProperty("plainKinds").EnumerateArray().Select(k => k.GetString()));

        using var before = JsonDocument.Parse(await http.GetStringAsync("grains/account/new"));
        Assert.False(before.RootElement.GetProperty("active").GetBoolean());
        await CallAsync("account/new/Balance", "");
        using var after = JsonDocument.Parse(await http.GetStringAsync("grains/account/new"));
        Assert.True(after.RootElement.GetProperty("active").GetBoolean());
        Assert.Equal("n1 leads partition 0, which owns its identity", after.RootElement.GetProperty("why").GetString());
        Assert.True(after.RootElement.GetProperty("since").GetDateTimeOffset() <= DateTimeOffset.UtcNow);
    }

    HttpClient Http() => new() { BaseAddress = new Uri(bank.Url + "/cluster/v1/") };

    async Task<HttpResponseMessage> PostAsync(string call, string json, string? key)
    {
        using var http = Http();
        using var request =
            new HttpRequestMessage(HttpMethod.Post, "grains/" + call) { Content = new StringContent(json, Encoding.UTF8, "application/json") };
        if (key is not null) request.Headers.Add("Idempotency-Key", key);
        return await http.SendAsync(request);
    }

    async Task<JsonElement> CallAsync(string call, string json, string? key = null)
    {
        using var answer = await PostAsync(call, json, key);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonElement.Parse(text);
    }

    async Task FailsAsync(string call, string json, HttpStatusCode status, string code, string message, string? key = null)
    {
        using var answer = await PostAsync(call, json, key);
        var problem = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal((status, code), (answer.StatusCode, problem.GetProperty("code").GetString()));
        Assert.Contains(message, problem.GetProperty("message").GetString(), StringComparison.Ordinal);
    }
}
