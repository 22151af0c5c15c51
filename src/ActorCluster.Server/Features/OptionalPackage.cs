using System.Reflection;

namespace ActorCluster.Features;

/// <summary>A package that adds a feature to the node when the application references it.</summary>
sealed class OptionalPackage
{
    readonly Lazy<NodeFeature?> _feature;
    readonly Func<ActorClusterOptions, IEnumerable<(string Field, string? Value)>> _settings;

    OptionalPackage(string name, Func<ActorClusterOptions, IEnumerable<(string Field, string? Value)>> settings) =>
        (Name, _feature, _settings) = (name, new(() => Load(name)), settings);

    public static OptionalPackage RocksDb { get; } = new(
        "ActorCluster.RocksDb",
        o => [(nameof(o.TablesOn), IfDisk(o.TablesOn)), (nameof(o.KeysOn), IfDisk(o.KeysOn)), (nameof(o.GrainsOn), IfDisk(o.GrainsOn))]);

    public static OptionalPackage DynamoDb { get; } = new(
        "ActorCluster.DynamoDb",
        o => [(nameof(o.DynamoDb), o.DynamoDb), (nameof(o.DynamoDbKeys), o.DynamoDbKeys), (nameof(o.DynamoDbS3), o.DynamoDbS3)]);

    static readonly OptionalPackage[] All = [RocksDb, DynamoDb];

    /// <summary>Gets the features of the packages that the application references.</summary>
    public static IEnumerable<NodeFeature> InstalledFeatures => All.Select(package => package._feature.Value).OfType<NodeFeature>();

    public string Name { get; }

    public bool IsInstalled => _feature.Value is not null;

    /// <summary>Returns the problems that the installed features find, and one for each setting that needs a missing package.</summary>
    public static IEnumerable<OptionProblem> Validate(ActorClusterOptions options) =>
        All.SelectMany(package => package._feature.Value?.Validate(options) ?? package.SettingsInUse(options));

    IEnumerable<OptionProblem> SettingsInUse(ActorClusterOptions options) =>
        from setting in _settings(options)
        where !string.IsNullOrEmpty(setting.Value)
        select new OptionProblem(
            setting.Field, setting.Value, $"the application to reference the package {Name}. Add the reference, or remove the setting");

    static string? IfDisk(StatePlace place) => place == StatePlace.Disk ? "disk" : null;

    static NodeFeature? Load(string assemblyName)
    {
        Assembly assembly;
        try
        {
            assembly = Assembly.Load(assemblyName);
        }
        catch (FileNotFoundException)
        {
            return null; // The application does not reference the package.
        }

        var feature = assembly.GetCustomAttribute<NodeFeatureAttribute>()?.Feature
            ?? throw new InvalidOperationException($"{assembly.FullName} is older than ActorCluster.Server; reference the same version of both.");
        return (NodeFeature)Activator.CreateInstance(feature)!;
    }
}
