using System.Globalization;
using ActorCluster.Access;
using ActorCluster.Deployments;
using ActorCluster.Features;
using ActorCluster.Membership;
using Microsoft.Extensions.Options;

namespace ActorCluster;

/// <summary>Validates a node's settings and reports all problems together, so that they need not be fixed one startup at a time.</summary>
sealed class ActorClusterOptionsValidator : IValidateOptions<ActorClusterOptions>
{
    public const int MaxNameLength = 64;
    public const int MaxSeeds = 64;
    public const int MaxRoles = 16;
    public const int MaxExpect = 256;
    public const int MaxPartitions = 1024;
    public const int MaxReplicationFactor = 7;

    public ValidateOptionsResult Validate(string? name, ActorClusterOptions options)
    {
        var problems = Check(options);
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems.Select(p => p.ToString()));
    }

    /// <exception cref="ActorClusterOptionsException">Settings are missing or invalid. The exception lists all of them.</exception>
    public static void ThrowIfWrong(ActorClusterOptions options, TimeProvider? time = null)
    {
        var problems = Check(options, time);
        if (problems.Count > 0) throw new ActorClusterOptionsException(problems);
    }

    /// <summary>Returns all problems, in the order of the settings. The list is empty if the node can start.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="time">The clock that certificates are validated against, or null for the system clock.</param>
    public static IReadOnlyList<OptionProblem> Check(ActorClusterOptions options, TimeProvider? time = null)
    {
        var problems = new List<OptionProblem>();
        CheckPlaces(options, problems);
        problems.AddRange(NodeTls.Check(options, time ?? TimeProvider.System));
        CheckAccess(options, problems);
        if (options.Storage) CheckMember(options, problems);
        problems.AddRange(ActorClusterSettings.All.Select(setting => setting.CheckRange?.Invoke(options)).OfType<OptionProblem>());
        if (RemovalPolicies.Parse(options.Removal) is null) problems.Add(new(nameof(options.Removal), options.Removal, RemovalPolicies.Texts));
        CheckSyncInterval(options, problems);
        CheckElection(options, problems);
        if (options.DeploymentWait < TimeSpan.Zero)
            problems.Add(
                new(nameof(options.DeploymentWait), ActorClusterSettings.Text(options.DeploymentWait), "a positive duration, or 0s for no limit"));
        // Code may set these limits in bytes, to less than 1 MiB.
        if (options.Grains.MaxDeadLetterBytes <= 0)
            problems.Add(new(nameof(options.DeadLetterMegabytes), Text(options.DeadLetterMegabytes), "at least 1"));
        if (options.Grains.MaxBacklogBytes <= 0) problems.Add(new(nameof(options.BacklogMegabytes), Text(options.BacklogMegabytes), "at least 1"));
        return problems;
    }

    static void CheckMember(ActorClusterOptions options, List<OptionProblem> problems)
    {
        if (options.Expect is < 1 or > MaxExpect)
        {
            var allowed = $"the number of nodes that form the initial cluster, the same on every node, 1 to {Text(MaxExpect)}";
            problems.Add(new(nameof(options.Expect), options.Expect == 0 ? null : Text(options.Expect), allowed));
        }

        CheckDirectory(options, problems);
    }

    static void CheckPlaces(ActorClusterOptions options, List<OptionProblem> problems)
    {
        if (!IsName(options.Name))
        {
            var allowed = string.Create(
                CultureInfo.InvariantCulture,
                $"a name that is unique in the cluster, with 1 to {MaxNameLength} characters from A-Z a-z 0-9 . _ -");
            problems.Add(new(nameof(options.Name), options.Name, allowed));
        }

        if (options.Storage) CheckListen(options, problems);
        if (!string.IsNullOrEmpty(options.Http))
        {
            var serves = HostPort.TryParse(options.Http, out var http);
            if (!serves || (options.Storage && HostPort.TryParse(options.Listen, out var listen) && http.Port != 0 && http == listen))
                problems.Add(
                    new(nameof(options.Http), options.Http, "the host:port of the HTTP API, e.g. 127.0.0.1:8080, with a different port from Listen"));
        }

        if (options.Storage) CheckServices(options, problems);
        CheckRoles(options, problems);
        if (!IsName(options.Zone))
            problems.Add(new(
                nameof(options.Zone),
                options.Zone,
                string.Create(CultureInfo.InvariantCulture, $"1 to {MaxNameLength} characters from A-Z a-z 0-9 . _ -")));
        var label = string.Create(CultureInfo.InvariantCulture, $"1 to {EntryAssembly.MaxLength} characters, without control characters");
        if (!EntryAssembly.IsValid(options.Application)) problems.Add(new(nameof(options.Application), options.Application, label));
        if (!EntryAssembly.IsValid(options.ApplicationVersion))
            problems.Add(new(nameof(options.ApplicationVersion), options.ApplicationVersion, label));
        CheckSeeds(options, problems);
    }

    static void CheckListen(ActorClusterOptions options, List<OptionProblem> problems)
    {
        var listens = HostPort.TryParse(options.Listen, out var listen);
        if (!listens)
            problems.Add(new(nameof(options.Listen), options.Listen, "the host:port on which to listen for nodes and clients, e.g. 127.0.0.1:4050"));

        if (!string.IsNullOrEmpty(options.Advertise))
        {
            if (!HostPort.TryParse(options.Advertise, out var advertise) || advertise.IsAnyAddress || advertise.Port == 0)
                problems.Add(new(nameof(options.Advertise), options.Advertise, "a host:port that the other nodes can reach"));
        }
        else if (listens && listen.IsAnyAddress)
        {
            problems.Add(new(
                nameof(options.Advertise),
                null,
                $"a host:port that the other nodes can reach, because they cannot connect to Listen = {options.Listen}"));
        }
    }

    static void CheckServices(ActorClusterOptions options, List<OptionProblem> problems)
    {
        problems.AddRange(OptionalPackage.Validate(options));
        if (!problems.Exists(p => p.Field == nameof(options.BackupTo)) && BackupTarget.Check(options) is { } target) problems.Add(target);
        if (BackupTarget.CheckKey(options) is { } key) problems.Add(key);
        CheckLegacyApis(options, problems);
    }

    static void CheckLegacyApis(ActorClusterOptions options, List<OptionProblem> problems)
    {
        var taken = new HashSet<string?>(StringComparer.Ordinal) { options.Listen, options.Http, options.DynamoDb };
        foreach (var (field, text) in new[]
        {
            (nameof(options.LegacyKeyValueApi), options.LegacyKeyValueApi),
            (nameof(options.LegacyRaftApi), options.LegacyRaftApi),
            (nameof(options.LegacyTableApi), options.LegacyTableApi),
        })
        {
            if (string.IsNullOrEmpty(text) || (HostPort.TryParse(text, out var place) && (place.Port == 0 || taken.Add(text)))) continue;
            problems.Add(new(field, text, "a host:port that no other endpoint uses, e.g. 127.0.0.1:8081"));
        }
    }

    static void CheckAccess(ActorClusterOptions options, List<OptionProblem> problems)
    {
        problems.AddRange(NodeOrigins.Check(options));
        problems.AddRange(IssuerSettingsReader.Check(options));
        if (TokenFile.Check(options) is { } tokenFile) problems.Add(tokenFile);
        problems.AddRange(AccessSettings.Check(options));
    }

    static void CheckRoles(ActorClusterOptions options, List<OptionProblem> problems)
    {
        var wrong = options.Roles.FirstOrDefault(role => !IsName(role));
        if (wrong is null && options.Roles.Count <= MaxRoles) return;
        var allowed = string.Create(
            CultureInfo.InvariantCulture,
            $"at most {MaxRoles} roles, separated by commas, each with 1 to {MaxNameLength} characters from A-Z a-z 0-9 . _ -");
        problems.Add(new(nameof(options.Roles), wrong ?? string.Create(CultureInfo.InvariantCulture, $"{options.Roles.Count} roles"), allowed));
    }

    static void CheckSeeds(ActorClusterOptions options, List<OptionProblem> problems)
    {
        if (options.Seeds.Count is 0 or > MaxSeeds)
        {
            var allowed = string.Create(
                CultureInfo.InvariantCulture,
                $"1 to {MaxSeeds} seeds for cluster discovery, separated by commas: {SeedSource.Allowed}");
            problems.Add(new(nameof(options.Seeds), options.Seeds.Count == 0 ? null : $"{options.Seeds.Count} seeds", allowed));
            return;
        }

        var known = new HashSet<SeedSource>();
        foreach (var text in options.Seeds)
        {
            if (!SeedSource.TryParse(text, out var seed))
                problems.Add(new(nameof(options.Seeds), text.Length == 0 ? "(empty)" : text, SeedSource.Allowed + " for each seed"));
            else if (!known.Add(seed))
                problems.Add(new(nameof(options.Seeds), text, "each seed only once"));
        }
    }

    static void CheckDirectory(ActorClusterOptions options, List<OptionProblem> problems)
    {
        const string Allowed = "a writable directory that only this node uses, or memory:";
        if (string.IsNullOrWhiteSpace(options.DataDirectory) || options.DataDirectory.Contains('\0'))
            problems.Add(new(nameof(options.DataDirectory), options.DataDirectory.Length == 0 ? null : "(blank)", Allowed));
        else if (File.Exists(options.DataDirectory))
            problems.Add(new(nameof(options.DataDirectory), options.DataDirectory, Allowed + " (this is a file)"));
    }

    static void CheckElection(ActorClusterOptions options, List<OptionProblem> problems)
    {
        // Raft paper, section 5.6: broadcast time << election timeout. Three heartbeats may be lost before a follower starts an election.
        var least = Math.Max(2, 3 * options.HeartbeatTicks);
        if (options.ElectionTicksMin < least || options.ElectionTicksMin > 1000)
        {
            var allowed = string.Create(CultureInfo.InvariantCulture, $"at least 3 times HeartbeatTicks ({least}) and at most 1000");
            problems.Add(new(nameof(options.ElectionTicksMin), Text(options.ElectionTicksMin), allowed));
        }
    }

    static void CheckSyncInterval(ActorClusterOptions options, List<OptionProblem> problems)
    {
        // A leader whose log is stalled for 20 ticks steps down.
        var range = SettingRanges.Between(TimeSpan.Zero, options.Tick > TimeSpan.Zero ? options.Tick : TimeSpan.Zero);
        if (range(nameof(options.SyncInterval), options.SyncInterval) is { } problem) problems.Add(problem);
    }

    static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);

    internal static bool IsName(string name)
    {
        if (name.Length is 0 or > MaxNameLength) return false;
        foreach (var c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '-' or '_')) return false;
        }

        return true;
    }
}
