using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ActorCluster;

/// <summary>
/// A source of seed nodes: an address (<c>host:port</c>), all addresses of a DNS name (<c>dns:name:port</c>), a file of addresses
/// (<c>file:/path</c>), or an environment variable that lists any of these (<c>env:NAME</c>).
/// </summary>
abstract record SeedSource
{
    private protected const string DnsPrefix = "dns:";
    private protected const string FilePrefix = "file:";
    private protected const string VariablePrefix = "env:";

    /// <summary>A human-readable description of the allowed formats.</summary>
    public const string Allowed = "host:port of another node's Listen, dns:name:port, file:/path, or env:NAME";

    /// <summary>The characters that separate seeds, including Windows line endings.</summary>
    internal static readonly char[] Separators = [' ', '\t', '\r', '\n', ','];

    /// <summary>Splits a list of seeds without validating them. The path of a file can contain spaces, and ends before the next valid seed.</summary>
    public static string[] Split(string text)
    {
        var seeds = new List<Range>();
        foreach (var word in text.AsSpan().SplitAny(Separators))
        {
            if (word.Start.Equals(word.End)) continue;
            if (seeds is [.., var last] && ContinuesPath(text, last, word)) seeds[^1] = last.Start..word.End;
            else seeds.Add(word);
        }

        return [.. seeds.Select(seed => text[seed])];
    }

    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out SeedSource? source)
    {
        source = null;
        if (text is null) return false;
        if (text.StartsWith(FilePrefix, StringComparison.Ordinal))
        {
            var path = text[FilePrefix.Length..];
            if (path.Length > 0 && !path.Contains('\0')) source = new FileSeeds(path);
        }
        else if (text.StartsWith(DnsPrefix, StringComparison.Ordinal))
        {
            if (IsCallable(text[DnsPrefix.Length..], out var name)) source = new DnsSeeds(name.Host, name.Port);
        }
        else if (text.StartsWith(VariablePrefix, StringComparison.Ordinal))
        {
            var name = text[VariablePrefix.Length..];
            if (name.Length > 0 && !name.AsSpan().ContainsAny('=', '\0')) source = new VariableSeeds(name);
        }
        else if (IsCallable(text, out var address))
        {
            source = new SeedAddress(address);
        }

        return source is not null;
    }

    static bool ContinuesPath(string text, Range seed, Range word) =>
        text.AsSpan(seed).StartsWith(FilePrefix, StringComparison.Ordinal)
        && !text.AsSpan(seed.End..word.Start).ContainsAnyExcept(' ')
        && !TryParse(text[word], out _);

    static bool IsCallable(string text, out HostPort address) => HostPort.TryParse(text, out address) && address.Port != 0 && !address.IsAnyAddress;
}

/// <summary>A node's address.</summary>
sealed record SeedAddress(HostPort Address) : SeedSource
{
    public override string ToString() => Address.ToString();
}

/// <summary>Every A and AAAA record of a name, with this port.</summary>
sealed record DnsSeeds(string Name, int Port) : SeedSource
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{DnsPrefix}{Name}:{Port}");
}

/// <summary>A file with addresses, separated by white space or commas; from # to the end of a line is a comment.</summary>
sealed record FileSeeds(string Path) : SeedSource
{
    public override string ToString() => FilePrefix + Path;
}

/// <summary>An environment variable with any of the other sources, separated by white space or commas.</summary>
sealed record VariableSeeds(string Name) : SeedSource
{
    public override string ToString() => VariablePrefix + Name;
}
