using System.Globalization;
using ActorCluster.Protocol;
using Microsoft.Extensions.Configuration;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Client.Hosting;

/// <summary>Reads a client's settings from a configuration section, and reports all problems in a single error.</summary>
sealed class ClientSection(IConfiguration section)
{
    readonly List<string> _problems = [];
    readonly HashSet<string> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="ArgumentException">Settings are missing, invalid or unknown.</exception>
    public (IReadOnlyList<string> Seeds, ActorClusterClientOptions Options) Read()
    {
        var defaults = new ActorClusterClientOptions();
        var seeds = Seeds("Seeds");
        if (seeds.Length == 0) _problems.Add($"Seeds is missing; expected {SeedSource.Allowed}");
        var options = defaults with
        {
            RequestTimeout = Time("RequestTimeout", defaults.RequestTimeout),
            AttemptTimeout = Time("AttemptTimeout", defaults.AttemptTimeout),
            MaxInFlightPerPartition = Number("MaxInFlightPerPartition", defaults.MaxInFlightPerPartition),
            MaxCachedLocations = Number("MaxCachedLocations", defaults.MaxCachedLocations),
            Label = Text("Label") ?? defaults.Label,
            Tls = Tls(),
            Via = Via("Via"),
            Token = Text("Token"),
        };
        foreach (var child in section.GetChildren())
        {
            if (!_known.Contains(child.Key))
                _problems.Add($"{Printable.Of(child.Key)} is not a client setting; expected one of {string.Join(", ", _known)}");
            else if (child.GetChildren().Any(item => !IsList(child.Key) || item.GetChildren().Any()))
                _problems.Add(
                    $"{child.Key} is an object or a list; expected {(IsList(child.Key) ? "a string or a list of strings" : "a single value")}");
        }

        if (_problems.Count > 0)
            throw new ArgumentException(
                $"{_problems.Count} setting(s) of the client missing or "
                    + $"invalid:{string.Concat(_problems.Select(p => Environment.NewLine + "  " + p))}");
        options.ThrowIfWrong();
        return (seeds, options);
    }

    static bool IsList(string name) => name.ToUpperInvariant() is "SEEDS" or "VIA";

    TlsFiles? Tls()
    {
        var (certificate, key, authority, member) = (Text("TlsCertificate"), Text("TlsKey"), Text("TlsAuthority"), Text("TlsMemberName"));
        if (certificate is null && key is null && authority is null) return null;
        if (certificate is not null && key is not null && authority is not null)
            return new TlsFiles(certificate, key, authority) { PeerName = member };
        _problems.Add("TlsCertificate, TlsKey and TlsAuthority must be set together; specify all three, or none");
        return null;
    }

    string? Text(string name)
    {
        _known.Add(name);
        return section[name]?.Trim() is { Length: > 0 } text ? text : null;
    }

    // A list may be written as text ("a,b") or as an array.
    string[] Seeds(string name)
    {
        var items = section.GetSection(name).GetChildren().Select(c => c.Value?.Trim()).OfType<string>().ToArray();
        return Text(name) is { } text ? SeedSource.Split(text) : items;
    }

    // A colon separates the parts of a configuration key, so an address cannot be a key.
    Dictionary<string, string> Via(string name)
    {
        if (AddressPairs.TryRead(string.Join(',', Seeds(name)), out var pairs)) return pairs;
        _problems.Add($"{name} is \"{Printable.Of(section[name] ?? "a list")}\"; expected {AddressPairs.Shape}");
        return [];
    }

    TimeSpan Time(string name, TimeSpan byDefault)
    {
        if (Text(name) is not { } text) return byDefault;
        if (TimeText.TryRead(text, out var time)) return time;
        _problems.Add($"{name} is \"{Printable.Of(text)}\"; expected {TimeText.ShapeFor(text)}");
        return byDefault;
    }

    int Number(string name, int byDefault)
    {
        if (Text(name) is not { } text) return byDefault;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return number;
        _problems.Add($"{name} is \"{Printable.Of(text)}\"; expected a whole number");
        return byDefault;
    }
}
