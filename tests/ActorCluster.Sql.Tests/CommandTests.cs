using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using ActorCluster.Cli;
using ActorCluster.Sql.Tests.Fixture;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

[Collection(TestServers.Name)]
public class CommandTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task At_writes_the_last_point_before_a_time_and_ends(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(State("invoice", "17", """{"Status":"Open"}"""));
        await _archive.AddAsync(State("invoice", "17", """{"Status":"Paid"}"""), State("invoice", "18", "{}"));

        await Commands.SucceedsAsync("mirror", _archive.Folder, "--to", database.To, "--at", "0s ago");
        await database.ExpectAsync("SELECT identity, status FROM invoice ORDER BY 1", "17|Paid", "18|NULL");
        var output = await Commands.SucceedsAsync("mirror", _archive.Folder, "--to", database.To, "--at", "2026-03-01T12:00:19Z");
        var (code, early) = await Commands.RunAsync(["mirror", _archive.Folder, "--to", database.To, "--at", "2026-03-01T12:00:09Z"]);

        Assert.EndsWith("The database has point 1, of 2026-03-01T12:00:10.000Z.\n", output);
        Assert.Equal(ActorCtl.Failed, code);
        Assert.Contains("has no point at or before", early);
        await database.ExpectAsync("SELECT identity, status FROM invoice", "17|Open");
        await database.ExpectAsync("SELECT cluster_id, point, point_time FROM mirror_status", "shop|1|2026-03-01 12:00:10");
    }

    [Fact]
    public async Task At_fails_for_a_time_that_the_backup_lacks_and_for_a_copy_that_lacks_rows()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        await _archive.AddAsync(State("invoice", "17", "{broken"));
        await _archive.AddPointAsync(delay: TimeSpan.FromHours(1));

        var lacking = await Commands.RunAsync(["mirror", _archive.Folder, "--to", database.To, "--at", "2026-03-01T12:10:10Z"]);
        var rejected = await Commands.RunAsync(["mirror", _archive.Folder, "--to", database.To, "--at", "2026-03-01T12:00:10Z"]);

        Assert.Equal((ActorCtl.Failed, ActorCtl.Failed), (lacking.Code, rejected.Code));
        Assert.Contains("may lack the last 600 s", lacking.Output);
        Assert.Contains("The copy lacks 1 row(s)", rejected.Output);
    }

    [Fact]
    public async Task It_follows_until_it_is_interrupted_and_serves_its_health_and_metrics()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        var address = Ports.TakeAddress();
        using var stop = new CancellationTokenSource();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        (http.BaseAddress, http.Timeout) = (new Uri($"http://{address}"), WaitTimeout);
        var variables = new Dictionary<string, string> { ["ACTORCTL_MIRROR_TO"] = database.To };
        var running = Commands.RunAsync(["mirror", _archive.Folder, "--http", address], variables, stop.Token);

        await UntilAsync(() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Contains(IPEndPoint.Parse(address)));
        await UntilAsync(HealthAsync, health => health.Code == HttpStatusCode.ServiceUnavailable && health.Text.Contains("no continuous backup"));
        await _archive.AddAsync(State("invoice", "17", "{}"), State("invoice", "18", "{broken"));
        await UntilAsync(HealthAsync, health => health.Code == HttpStatusCode.OK && health.Text.Contains("\"point\":1"));
        var metrics = await http.GetStringAsync("/metrics");
        await stop.CancelAsync();

        Assert.Matches(@"\nactorcluster_mirror_lag_seconds \d+\.\d+\n(.*\n)*actorcluster_mirror_rejected 1\n$", metrics);
        Assert.Equal(ActorCtl.Done, (await running).Code);
        await database.ExpectAsync("SELECT identity FROM invoice", "17");

        async Task<(HttpStatusCode Code, string Text)> HealthAsync()
        {
            using var response = await http.GetAsync("/health");
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task A_missing_folder_of_the_database_is_named()
    {
        await _archive.AddAsync(State("invoice", "17", "{}"));
        var folder = Path.Combine(servers.NewFolder(), "no", "dir");

        var (code, output) = await Commands.RunAsync(["mirror", _archive.Folder, "--to", Path.Combine(folder, "e.db"), "--at", "0s ago"]);

        Assert.Equal((ActorCtl.Failed, $"the folder {folder} does not exist; create it, or specify another database\n"), (code, output));
    }

    [Fact]
    public async Task A_missing_backup_leaves_no_files()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        var missing = Path.Combine(_archive.Folder, "missing");

        var (code, output) = await Commands.RunAsync(["mirror", missing, "--to", database.To, "--at", "0s ago"]);
        await using var follower = new Follower(database.Options(missing));
        await follower.UntilAsync(status => status.Problem is not null);

        Assert.Equal(ActorCtl.Failed, code);
        Assert.Contains("has no continuous backup", output);
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(database.To)!));
    }

    [Fact]
    public async Task Running_out_of_memory_is_explained()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        await _archive.AddAsync(State("note", "a", $"[\"{new string('x', 12 << 20)}\"]"));
        var program = Programs.PathOf("src/ActorCluster.Cli", "actorctl.dll");
        var start = new ProcessStartInfo("dotnet", [program, "mirror", _archive.Folder, "--to", database.To, "--at", "0s ago"])
        {
            Environment = { ["DOTNET_GCHeapHardLimit"] = "0x2000000" },
            RedirectStandardError = true,
        };

        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync(Soon);
        await process.WaitForExitAsync(Soon);

        Assert.Contains("ran out of memory with a heap limit of 32 MiB; raise", errors);
        Assert.Equal(ActorCtl.Failed, process.ExitCode);
    }

    [Fact]
    public async Task A_descriptor_set_makes_protobuf_readable()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        await _archive.AddAsync(
            State("visit", "a", new Visit { Doctor = "Wu", Notes = "secret" }.ToByteString()), State("visit", "b", ByteString.CopyFrom(8, 1)));
        var files = PatientsReflection.Descriptor.Dependencies.Append(PatientsReflection.Descriptor).Select(file => file.ToProto());
        var path = Path.Combine(servers.NewFolder(), "clinic.pb");
        await File.WriteAllBytesAsync(path, new FileDescriptorSet { File = { files } }.ToByteArray());
        string[] command = ["mirror", _archive.Folder, "--to", database.To, "--at", "0s ago", "--descriptors", path, "--type"];

        Assert.Contains("no message 'Visit' for 'visit'", (await Commands.RunAsync([.. command, "visit=Visit"])).Output);
        await Commands.RunAsync([.. command, "visit=clinic.Visit"]);

        await database.ExpectAsync("SELECT identity, state FROM visit_grains", """a|{"doctor":"Wu"}""");
        await database.ExpectAsync(
            "SELECT identity, reason FROM mirror_rejected", "b|the stored value is not a clinic.Visit: field doctor has another type");
    }
}
