using System.Globalization;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <summary>One version of one application. All nodes that run it share one immutable instance.</summary>
sealed class Build(ulong id, ApplicationManifest manifest)
{
    readonly Dictionary<string, KindCode> _kinds = manifest.Kinds.ToDictionary(kind => kind.Name, kind => new KindCode(kind), StringComparer.Ordinal);

    /// <summary>The hosted kind for each kind that only an interface names.</summary>
    readonly ILookup<string, string> _aliases = manifest.Kinds
        .SelectMany(kind => kind.Methods.SelectMany(method => method.OtherKinds).Union(kind.OtherKinds), (kind, alias) => (kind.Name, Alias: alias))
        .ToLookup(found => found.Alias, found => found.Name, StringComparer.Ordinal);

    public ulong Id => id;

    /// <summary>Gets the ID as reports show it.</summary>
    public string ShortId => ((uint)id).ToString("x8", CultureInfo.InvariantCulture);

    public ApplicationManifest Manifest => manifest;

    public bool HasInMemoryKinds { get; } = manifest.Kinds.Any(kind => kind.IsInMemory);

    /// <summary>Gets the hosted kind for each kind that only an interface names.</summary>
    public IEnumerable<KeyValuePair<string, string>> Aliases => _aliases.Select(alias => KeyValuePair.Create(alias.Key, alias.First()));

    public static Build Of(ApplicationManifest manifest) => new(StableHash.Of(manifest.ToByteArray()), manifest);

    public KindCode? Find(string kind) => _kinds.GetValueOrDefault(kind);

    /// <summary>Returns the kind of the class that implements the interface which names <paramref name="alias"/>, or null.</summary>
    public KindCode? FindByAlias(string alias) => _aliases[alias].FirstOrDefault() is { } kind ? _kinds[kind] : null;

    /// <summary>Returns whether this build has a kind and can read a version of its state.</summary>
    public bool Reads(string kind, uint stateVersion) => Find(kind)?.Manifest.StateVersion >= stateVersion;

    public bool Handles(string kind, string method) => Find(kind)?.Find(method) is not null;
}

/// <summary>A kind as one build has it.</summary>
sealed class KindCode(KindManifest manifest)
{
    readonly ILookup<string, MethodManifest> _methods = manifest.Methods.ToLookup(method => method.Key, StringComparer.Ordinal);

    public KindManifest Manifest => manifest;

    public GrainKindOptions Options { get; } = Manifests.OptionsOf(manifest);

    (MethodKey Key, MethodManifest Method)[] Keys => field ??=
    [
        .. from method in manifest.Methods
           from key in method.Aliases.Prepend(method.Key).Select(MethodKey.Parse).OfType<MethodKey>()
           select (key, method),
    ];

    /// <summary>Finds a method by the rules of <see cref="GrainMethods.Find"/>.</summary>
    public MethodManifest? Find(string key) => _methods[key].FirstOrDefault() ?? Resolve(key);

    MethodManifest? Resolve(string key) =>
        MethodKey.Parse(key) is { } called && Array.FindAll(Keys, known => known.Key.Matches(called)) is [var only] ? only.Method : null;
}
