using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Two nodes that require tokens, with all their APIs enabled and one token per role.</summary>
public class GuardedApis() : SharedCluster(Description)
{
    public static readonly string[] Roles = ["reader", "writer", "operator"];

    public static ClusterBuilder Description => new ClusterBuilder(2).InMemory().Http().Tokens()
        .Kinds(kinds => kinds.Add<BoardGrain>("board").Add<Typed.PipeGrain<int>>("pipe-int32"))
        .Options(options => (options.DynamoDb, options.Metrics, options.ShutdownTimeout) = ("127.0.0.1:0", false, TimeSpan.FromMinutes(1)));

    /// <summary>Sends a DynamoDB operation to a node.</summary>
    /// <returns>The error's name, or an empty string if the operation succeeded.</returns>
    public async Task<string> DynamoDbAsync(int node, string? token, string operation, string body)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, Nodes[node].DynamoDb) { Content = new StringContent(body) };
        request.Headers.Add("X-Amz-Target", "DynamoDB_20120810." + operation);
        if (token is not null) request.Headers.Add("X-Amz-Security-Token", TokenOf(token));
        using var answer = await http.SendAsync(request);
        if (answer.IsSuccessStatusCode) return "";
        using var error = System.Text.Json.JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        var type = error.RootElement.GetProperty("__type").GetString()!.Split('#')[^1];
        Assert.True(type != "InternalServerError", error.RootElement.ToString());
        return type;
    }

    protected override async Task PrepareAsync()
    {
        await CreateTokenAsync("reader", AccessRole.Reader);
        await CreateTokenAsync("writer", AccessRole.Writer);
    }

    /// <summary>A counter with a read-only method.</summary>
    sealed class BoardGrain : ReplicatedGrain<CounterState>
    {
        public BoardGrain()
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }
}
