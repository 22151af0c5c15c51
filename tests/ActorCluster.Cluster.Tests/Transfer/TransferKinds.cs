using System.Net;
using System.Text;
using ActorCluster.Cli;
using ActorCluster.Cluster.Tests.Transfer.FromOrleans;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using Google.Protobuf;
using Spectre.Console;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>A node with four partitions that requires tokens.</summary>
public sealed class TransferKinds() : SharedCluster(new ClusterBuilder().InMemory().RequestTimeout(WaitTimeout).Http().Tokens().Kinds(AddKinds))
{
    const int SpareKinds = 64;

    int _usedKinds;

    /// <summary>Returns a kind of <see cref="ShelfGrain"/> that has no grains yet.</summary>
    public string NewKind() => $"spare{_usedKinds++}";

    /// <summary>Runs <c>actorctl grain</c>.</summary>
    public async Task<(int Code, string Output, string Errors)> RunAsync(
        string[] args, byte[]? input = null, string token = "operator", IAnsiConsole? terminal = null)
    {
        var (output, errors, bytes) = (new StringWriter { NewLine = "\n" }, new StringWriter { NewLine = "\n" }, new MemoryStream());
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output) });
        var ctl = new ActorCtl(output, errors, console, name => name == "ACTORCLUSTER_TOKEN" ? TokenOf(token) : null)
        {
            Bytes = (() => System.IO.Pipelines.PipeReader.Create(new MemoryStream(input ?? [])).AsStream(), () => bytes),
            ErrorConsole = terminal,
            IsForPeople = false,
        };
        var code = await ctl.RunAsync(["--seeds", Address, "--timeout", "120", "grain", .. args], CancellationToken.None);
        return (code, Encoding.UTF8.GetString(bytes.ToArray()) + output, errors.ToString());
    }

    /// <summary>Sends a GET request below <c>/v1/kinds/</c>, or a POST request if there is a body.</summary>
    public Task<(HttpStatusCode Status, string Body)> KindsApiAsync(string path, string? body = null, string token = "operator") =>
        HttpAsync(body is null ? "GET" : "POST", $"/v1/kinds/{path}", token, body: body);

    protected override Task PrepareAsync() => CreateTokenAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "shelf" } });

    static void AddKinds(GrainKinds kinds)
    {
        kinds.Add<ShelfGrain>("shelf").Add<LedgerGrain>("ledger").Add<BasketGrain>("basket").Add<MeterGrain>("meter");
        kinds.Add<AccountGrain>("account").Add<SnapshotGrain>("snapshots").Add<LogGrain>("logs");
        kinds.Add<StateGrain<Contacts>>("contacts").Add<StateGrain<OrleansShop.Profile>>("profile");
        kinds.Add<StateGrain<Funds>>("remarks").Add<StateGrain<Funds>>("spent").Add<StateGrain<StateInputTests.Delivery>>("delivery");
        kinds.Add<ShelfGrain>("migrated", new()
        {
            StateVersion = 2,
            Migrate = (_, state) => ByteString.CopyFromUtf8(state.ToStringUtf8().Replace("Sum", "Total", StringComparison.Ordinal)),
        });
        for (var i = 0; i < SpareKinds; i++) kinds.Add<ShelfGrain>($"spare{i}");
    }
}
