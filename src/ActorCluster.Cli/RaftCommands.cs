using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;
using Spectre.Console;

namespace ActorCluster.Cli;

/// <summary>Commands that work on the data directory of a stopped node.</summary>
sealed class RaftCommands
{
    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    readonly TextWriter _output;
    readonly TextWriter _errors;
    readonly IAnsiConsole _console;
    readonly Option<bool> _json;
    readonly TimeProvider _time;
    readonly Argument<string> _directory = new("directory") { Description = "data directory of the node" };
    readonly Option<string[]> _groups =
        new("--group", "-g") { Description = "group to recover: its number, or coordinator; can be repeated", HelpName = "GROUP" };
    readonly Option<bool> _all = new("--all-groups") { Description = "recover every group in the directory" };
    readonly Option<string> _by =
        new("--by") { Description = "name of the operator, which is recorded in the log", HelpName = "NAME", Required = true };
    readonly Option<string> _reason = new("--reason") { Description = "reason, which is recorded in the log", HelpName = "TEXT", Required = true };
    readonly Option<bool> _sure =
        new("--the-others-are-lost-for-ever") { Description = "confirm that no other replica of these groups will ever be started again" };

    public RaftCommands(TextWriter output, TextWriter errors, IAnsiConsole console, Option<bool> json, TimeProvider time)
    {
        _output = output;
        _errors = errors;
        _console = console;
        _json = json;
        _time = time;
        var inspect = new Command("inspect", "shows segments, groups, terms, configurations, snapshots and damage; changes nothing") { _directory };
        inspect.SetAction(parsed => Reported(() => Inspect(parsed)));
        var recover = new Command("recover", "FORCED RECOVERY of groups that lost their majority: acknowledged writes may be lost")
        {
            _directory,
            _groups,
            _all,
            _by,
            _reason,
            _sure,
        };
        recover.SetAction(parsed => Reported(() => Recover(parsed)));
        Root = new Command("raft", "inspects the log of a stopped node, and recovers groups that lost their majority") { inspect, recover };
    }

    public Command Root { get; }

    int Inspect(ParseResult parsed)
    {
        var directory = parsed.GetRequiredValue(_directory);
        var report = StorageInspector.Inspect(OsFileSystem.Instance, directory, IsInUse(directory));
        if (parsed.GetValue(_json))
        {
            _output.WriteLine(JsonSerializer.Serialize(report, Json));
            return ActorCtl.Done;
        }

        foreach (var table in StorageTables.Of(report)) _console.Write(table);
        return ActorCtl.Done;
    }

    int Recover(ParseResult parsed)
    {
        var groups = (parsed.GetValue(_groups) ?? []).Select(ParseGroup).ToList();
        if (groups.Count == 0 == !parsed.GetValue(_all)) throw new ArgumentException("specify the groups: --group GROUP ..., or --all-groups");
        var directory = parsed.GetRequiredValue(_directory);
        if (!NodeIdentityStore.Exists(OsFileSystem.Instance, directory))
            throw new ArgumentException($"'{directory}' is not the data directory of a node");
        if (!parsed.GetValue(_sure))
        {
            _errors.WriteLine(
                "Nothing was done. After a forced recovery this replica is the only voter: "
                    + "entries that the others committed and it does not hold are lost, and if one of them is ever "
                + "started again, two histories exist. If no other replica of these groups will ever be started again, "
                + "confirm with --the-others-are-lost-for-ever");
            return ActorCtl.Failed;
        }

        using var identity = NodeIdentityStore.Open(OsFileSystem.Instance, directory, new Xoshiro256((ulong)_time.GetUtcNow().Ticks));
        var note = string.Create(
            CultureInfo.InvariantCulture,
            $"{_time.GetUtcNow():u} by {parsed.GetRequiredValue(_by)}: {parsed.GetRequiredValue(_reason)}");
        var recovered = ForcedRecovery.Run(OsFileSystem.Instance, directory, identity.Uid, groups, note, _time.GetUtcNow());
        foreach (var done in recovered)
        {
            Tell(parsed, string.Create(
                CultureInfo.InvariantCulture,
                $"group {done.Group}: node {identity.Uid} is now the only voter, in term {done.Term}; "
                    + $"the group's state is this log up to index {done.LastIndex}"));
            if (done.Suspicion is { } suspicion)
                Tell(parsed, $"group {done.Group}: ITS LOG WAS DAMAGED, acknowledged writes may be missing: {suspicion}");
            if (done.WasDiverged)
                Tell(
                    parsed,
                    $"group {done.Group}: ITS STATE DIFFERED FROM A MAJORITY'S. It is rebuilt from the snapshot and log at the next start, "
                        + $"but its correctness cannot be verified");
        }

        if (recovered.Any(done => done.Group == GroupId.Coordinator)) identity.OutrankOtherCopies();
        identity.SaveView([]); // the saved view may contain decisions that the recovered log does not
        Tell(parsed, "Never start another replica of these groups again: empty the directories of all other nodes.");
        return ActorCtl.Done;
    }

    void Tell(ParseResult parsed, string done) =>
        _output.WriteLine(parsed.GetValue(_json) ? JsonText.Of(new { result = done }, indented: false) : done);

    static GroupId ParseGroup(string text)
    {
        if (text == "coordinator") return GroupId.Coordinator;
        return ulong.TryParse(text, CultureInfo.InvariantCulture, out var id)
            ? new GroupId(id)
            : throw new ArgumentException($"--group: '{text}' is neither a number nor coordinator");
    }

    /// <summary>Returns whether a running node holds the directory's lock. If the file is missing, no node has ever run there.</summary>
    static bool IsInUse(string directory)
    {
        if (!NodeIdentityStore.Exists(OsFileSystem.Instance, directory)) return false;
        try
        {
            NodeIdentityStore.Lock(OsFileSystem.Instance, directory).Dispose();
            return false;
        }
        catch (FileLockedException)
        {
            return true;
        }
    }

    int Reported(Func<int> run)
    {
        try
        {
            return run();
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            _errors.WriteLine(e.Message);
            return ActorCtl.Failed;
        }
    }
}
