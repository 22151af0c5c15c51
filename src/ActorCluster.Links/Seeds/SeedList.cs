using System.Net;
using System.Net.Sockets;
using ActorCluster.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>
/// The seed addresses through which a node or client finds the cluster. While no seed responds, files and DNS names are read again with backoff. A
/// source that is unreadable or empty keeps its previous addresses. Thread-safe.
/// </summary>
sealed partial class SeedList
{
    /// <summary>The maximum number of addresses. Only the first ones are kept.</summary>
    public const int MaxAddresses = 256;

    const int MaxFileBytes = 64 * 1024;

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);
    static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    readonly SeedSource[] _sources;
    readonly IReadOnlyList<string>?[] _found;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly Func<string, CancellationToken, Task<IPAddress[]>> _resolve;
    readonly Lock _gate = new();
    volatile IReadOnlyList<string> _addresses = [];
    volatile string? _problem;
    TimeSpan _pause;
    long _lookedAt;
    Task _looking = Task.CompletedTask;

    /// <param name="seeds">The seeds, in the formats of <see cref="SeedSource"/>.</param>
    /// <param name="time">The time provider for the delay between lookups.</param>
    /// <param name="logger">Logs sources that cannot be read.</param>
    /// <param name="resolve">Resolves a name to all its addresses. The default is the system's resolver.</param>
    /// <exception cref="SeedException">A seed is invalid, or an environment variable is not set.</exception>
    public SeedList(
        IReadOnlyList<string> seeds, TimeProvider time, ILogger logger, Func<string, CancellationToken, Task<IPAddress[]>>? resolve = null)
    {
        _sources = [.. seeds.Select(Parse).SelectMany(source => source is VariableSeeds variable ? Read(variable) : [source])];
        _found = [.. _sources.Select(source => source is SeedAddress at ? (string[])[at.Address.ToString()] : null)];
        _time = time;
        _logger = logger;
        _resolve = resolve ?? Dns.GetHostAddressesAsync;
        Combine();
    }

    static SeedSource Parse(string text) =>
        SeedSource.TryParse(text, out var source)
            ? source
            : throw new SeedException($"\"{Printable.Of(text)}\" is not a valid seed; expected {SeedSource.Allowed}");

    /// <summary>Reads seeds from an environment variable. This happens once, because a process's environment does not change.</summary>
    static IEnumerable<SeedSource> Read(VariableSeeds variable)
    {
        var texts = SeedSource.Split(Environment.GetEnvironmentVariable(variable.Name) ?? "");
        if (texts.Length == 0) throw new SeedException($"{variable}: the variable is not set or contains no seeds");
        return texts.Select(Parse).Select(
            source => source is VariableSeeds ? throw new SeedException($"{variable} must not refer to another variable") : source);
    }

    /// <summary>Gets the distinct addresses from the last lookup. The same instance is returned until they change.</summary>
    public IReadOnlyList<string> Addresses => _addresses;

    /// <summary>Gets a value that indicates whether every source has yielded addresses.</summary>
    public bool IsComplete
    {
        get
        {
            lock (_gate) return !_found.Contains(null);
        }
    }

    /// <summary>Gets a human-readable description of the last lookup's errors, or null if there were none.</summary>
    public string? Problem => _problem;

    /// <summary>
    /// Looks up the addresses again, unless that was done recently. Call it when no seed responds. The task completes with the lookup and never
    /// faults.
    /// </summary>
    public Task LookAgainAsync()
    {
        lock (_gate)
        {
            if (!_looking.IsCompleted || Array.TrueForAll(_sources, s => s is SeedAddress)) return _looking;
            if (_pause > TimeSpan.Zero && _time.GetElapsedTime(_lookedAt) < _pause) return Task.CompletedTask;
            _pause = _pause == TimeSpan.Zero ? ShortestPause : _pause * 2 < LongestPause ? _pause * 2 : LongestPause;
            _lookedAt = _time.GetTimestamp();
            return _looking = LookAsync();
        }
    }

    /// <summary>Resets the backoff after a seed responds, so that the next lookup is not delayed.</summary>
    public void Answered()
    {
        lock (_gate) _pause = TimeSpan.Zero;
    }

    async Task LookAsync()
    {
        await Task.Yield(); // leaves the caller's lock
        var problems = new List<string>();
        for (var i = 0; i < _sources.Length; i++)
        {
            try
            {
                IReadOnlyList<string>? found = _sources[i] switch
                {
                    DnsSeeds dns => await ResolveAsync(dns).ConfigureAwait(false),
                    FileSeeds file => await ReadAsync(file).ConfigureAwait(false),
                    _ => null,
                };
                if (found is null) continue;
                lock (_gate) _found[i] = found;
            }
            catch (Exception e)
                when (e is SocketException or IOException or UnauthorizedAccessException or FormatException or TimeoutException or ArgumentException)
            {
                problems.Add($"{_sources[i]}: {e.Message}");
            }
        }

        lock (_gate) Combine();
        var problem = problems.Count == 0 ? null : "cannot resolve seeds: " + string.Join("; ", problems);
        if (problem is not null && problem != _problem) LogProblem(problem);
        _problem = problem;
    }

    async Task<IReadOnlyList<string>> ResolveAsync(DnsSeeds dns)
    {
        using var patience = new CancellationTokenSource(Patience, _time);
        var records = await _resolve(dns.Name, patience.Token).WaitAsync(Patience, _time).ConfigureAwait(false);
        if (records.Length == 0) throw new FormatException("the name has no addresses");
        return [.. records.Select(ip => new HostPort(ip.ToString(), dns.Port).ToString()).Order(StringComparer.Ordinal)];
    }

    static async Task<IReadOnlyList<string>> ReadAsync(FileSeeds file)
    {
        if (new FileInfo(file.Path).Length > MaxFileBytes) throw new FormatException($"it is longer than {MaxFileBytes} bytes");
        var addresses = new List<string>();
        foreach (var line in await File.ReadAllLinesAsync(file.Path).ConfigureAwait(false))
        {
            foreach (var text in SeedSource.Split(line.Split('#')[0]))
            {
                if (!SeedSource.TryParse(text, out var seed) || seed is not SeedAddress at)
                    throw new FormatException($"\"{Printable.Of(text)}\" is not a valid address; expected host:port");
                addresses.Add(at.Address.ToString());
            }
        }

        return addresses.Count > 0 ? addresses : throw new FormatException("it lists no addresses");
    }

    void Combine()
    {
        string[] addresses = [.. _found.SelectMany(found => found ?? []).Distinct(StringComparer.Ordinal).Take(MaxAddresses)];
        if (!addresses.SequenceEqual(_addresses, StringComparer.Ordinal)) _addresses = addresses;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}; keeping the last known addresses")]
    partial void LogProblem(string problem);
}

/// <summary>The exception that is thrown when a seed specification is invalid.</summary>
public sealed class SeedException(string message) : ArgumentException(message);
