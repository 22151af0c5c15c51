using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// A network for injecting partitions. Each host is a network namespace with two addresses, and all are attached to one bridge, on which this process
/// also has an address. A cut link silently drops packets in one direction; this process can still reach every host.
/// </summary>
sealed class TestNetwork : IDisposable
{
    const string Prefix = "ac";
    const string Namespaces = "/run/netns";

    /// <summary>A MAC address that no host has. A neighbor entry with this address drops packets.</summary>
    const string Nowhere = "02:00:00:00:00:01";

    /// <summary>Host numbers of second addresses begin here.</summary>
    const int Second = 100;

    static int _count;

    readonly string _name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Environment.ProcessId}-{Interlocked.Increment(ref _count)}");
    readonly string _subnet = FreeSubnet();
    readonly int _hosts;
    readonly HashSet<(int From, int To)> _cuts = [];

    public TestNetwork(int hosts)
    {
        _hosts = hosts;
        RemoveLeftovers();
        AppDomain.CurrentDomain.ProcessExit += Exiting;
        try
        {
            // The links get no IPv6 addresses, because those would appear after the lock is released.
            using var addresses = AddressLock.Change();
            Batch(
                null,
                $"link add {_name} type bridge",
                $"link set {_name} addrgenmode none",
                $"address add {OwnAddress}/24 dev {_name}",
                $"link set {_name} up");
            for (var host = 0; host < hosts; host++)
            {
                var link = string.Create(CultureInfo.InvariantCulture, $"{_name}{(char)('a' + host)}");
                Batch(
                    null,
                    $"netns add {NameOf(host)}",
                    $"link add {link} type veth peer name eth0 netns {NameOf(host)}",
                    $"link set {link} addrgenmode none",
                    $"link set {link} master {_name} up");
                Batch(
                    host,
                    "link set lo up",
                    $"address add {AddressOf(host)}/24 dev eth0",
                    $"address add {SecondAddressOf(host)}/24 dev eth0",
                    "link set eth0 up");
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The reason why test networks are unavailable on this machine, or null if they are available.</summary>
    public static string? WhyNot { get; } = Try();

    /// <summary>Creates a network, or returns null if this machine has none.</summary>
    public static TestNetwork? TryCreate(int hosts) => WhyNot is null ? new(hosts) : null;

    /// <summary>The address at which the hosts reach this process.</summary>
    public string OwnAddress => $"{_subnet}.254";

    public string AddressOf(int host) => string.Create(CultureInfo.InvariantCulture, $"{_subnet}.{host + 1}");

    /// <summary>Another address of the same host, for a node that moves.</summary>
    public string SecondAddressOf(int host) => string.Create(CultureInfo.InvariantCulture, $"{_subnet}.{Second + host + 1}");

    /// <summary>Returns the command prefix that runs a command on a host. The command keeps its process ID.</summary>
    public IReadOnlyList<string> On(int host) => ["ip", "netns", "exec", NameOf(host)];

    /// <summary>From now on nothing that one host sends reaches the other. The other direction stays as it is.</summary>
    public void Cut(int from, int to)
    {
        if (!_cuts.Add((from, to))) return;
        Batch(from, [.. AddressesOf(to).Select(a => $"neighbour replace {a} lladdr {Nowhere} dev eth0 nud permanent")]);
    }

    /// <summary>Cuts a host off from all others, both ways.</summary>
    public void Isolate(int host)
    {
        for (var other = 0; other < _hosts; other++)
        {
            if (other == host) continue;
            Cut(host, other);
            Cut(other, host);
        }
    }

    /// <summary>Restores all links.</summary>
    public void Heal()
    {
        foreach (var (from, to) in _cuts) Batch(from, [.. AddressesOf(to).Select(a => $"neighbour delete {a} dev eth0")]);
        _cuts.Clear();
    }

    /// <summary>Returns whether a host can open a TCP connection to the address within a second.</summary>
    public bool Connects(int from, string address)
    {
        string[] command = [.. On(from), "timeout", "1", "bash", "-c", $"exec 3<>/dev/tcp/{address.Replace(':', '/')}"];
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true })!;
        process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0;
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Exiting;
        Remove(_name);
    }

    void Exiting(object? sender, EventArgs e) => Remove(_name);

    string NameOf(int host) => string.Create(CultureInfo.InvariantCulture, $"{_name}-{host}");

    IEnumerable<string> AddressesOf(int host) => [AddressOf(host), SecondAddressOf(host)];

    void Batch(int? host, params string[] commands)
    {
        string[] within = host is { } number ? ["-netns", NameOf(number)] : [];
        Run([.. within, "-batch", "-"], string.Join('\n', commands));
    }

    /// <summary>Returns a subnet of 198.18.0.0/15, the range reserved for network tests (RFC 2544), that no local interface uses.</summary>
    static string FreeSubnet()
    {
        var taken = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address.ToString()).ToList();
        for (var i = 0; i < 512; i++)
        {
            var number = (Environment.ProcessId + i) % 512;
            var subnet = string.Create(CultureInfo.InvariantCulture, $"198.{18 + (number / 256)}.{number % 256}");
            if (!taken.Any(a => a.StartsWith(subnet + ".", StringComparison.Ordinal))) return subnet;
        }

        throw new InvalidOperationException("all subnets of 198.18.0.0/15 are in use");
    }

    /// <summary>Removes the networks left by test hosts that were killed before they could clean up.</summary>
    static void RemoveLeftovers()
    {
        foreach (var name in NetworkInterface.GetAllNetworkInterfaces().Select(i => i.Name).Concat(Spaces()).Select(OwnerOf).Distinct().ToList())
            if (name is not null && !Directory.Exists($"/proc/{name[Prefix.Length..name.IndexOf('-')]}")) Remove(name);
    }

    /// <summary>
    /// Returns the network that owns a name (ac123-4 for ac123-4, ac123-4a and ac123-4-0), or null if the name is not from a test network.
    /// </summary>
    static string? OwnerOf(string name)
    {
        var parts = name.Split('-');
        if (parts.Length < 2 || !parts[0].StartsWith(Prefix, StringComparison.Ordinal)
            || !int.TryParse(parts[0].AsSpan(Prefix.Length), CultureInfo.InvariantCulture, out _))
            return null;
        return $"{parts[0]}-{parts[1].TrimEnd("abcdefghijklmnopqrstuvwxyz".ToCharArray())}";
    }

    static IEnumerable<string> Spaces() => Directory.Exists(Namespaces) ? Directory.EnumerateFiles(Namespaces).Select(f => Path.GetFileName(f)) : [];

    /// <summary>Kills the processes on a network's hosts and deletes the network.</summary>
    static void Remove(string network)
    {
        using var addresses = AddressLock.Change();
        foreach (var space in Spaces().Where(s => s.StartsWith(network + "-", StringComparison.Ordinal)).ToList())
        {
            foreach (var process in Run(["netns", "pids", space]).Split('\n', StringSplitOptions.RemoveEmptyEntries))
                Signals.TrySend(int.Parse(process, CultureInfo.InvariantCulture), Signals.Kill);
            Run(["netns", "delete", space]);
        }

        if (NetworkInterface.GetAllNetworkInterfaces().Any(i => i.Name == network)) Run(["link", "delete", network]);
    }

    static string? Try()
    {
        if (!OperatingSystem.IsLinux()) return "needs Linux's network namespaces";
        try
        {
            new TestNetwork(1).Dispose();
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return $"no network namespaces can be made here: {e.Message}";
        }
    }

    static string Run(IReadOnlyList<string> arguments, string input = "")
    {
        using var process = Process.Start(
            new ProcessStartInfo("ip", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.StandardInput.Write(input);
        process.StandardInput.Close();
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? output
            : throw new InvalidOperationException($"ip {string.Join(' ', arguments)}: {errors.Result.Trim()}\n{input}");
    }
}

/// <summary>Marks a test that needs a <see cref="TestNetwork"/>. It is skipped, with the reason, where none is available.</summary>
[AttributeUsage(AttributeTargets.Method)]
sealed class NetworkFactAttribute : FactAttribute
{
    /// <param name="isLong">
    /// Whether the test is slow or only reorders what other tests do. It then runs only if NETWORK_ROUNDS is set, as in <c>.ci/long</c>.
    /// </param>
    public NetworkFactAttribute(bool isLong = false) =>
        Skip = isLong && Environment.GetEnvironmentVariable("NETWORK_ROUNDS") is null
            ? "runs with NETWORK_ROUNDS=1, as in .ci/long"
            : TestNetwork.WhyNot;
}
