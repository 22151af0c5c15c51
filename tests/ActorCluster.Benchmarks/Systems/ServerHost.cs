using System.Text.Json.Nodes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks.Systems;

/// <summary>The host that ActorCluster nodes and Orleans silos share. Both are processes of this program.</summary>
static class ServerHost
{
    /// <summary>The runtime settings that the server package adds to an application, and thus to this program.</summary>
    static readonly string[] PackageSettings = ["System.Threading.ThreadPool.UnfairSemaphoreSpinLimit"];

    /// <summary>Gets the runtime settings of this program, including those that its environment overrides.</summary>
    public static string RuntimeSettings => string.Join(", ", [.. ConfiguredSettings(), .. EnvironmentSettings()]);

    public static HostApplicationBuilder CreateBuilder()
    {
        // The data directories may be under the content root, where each database write would wake the configuration watcher.
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        return builder;
    }

    /// <summary>Returns the arguments with which <c>dotnet</c> starts this program without the server package's settings, as a peer runs.</summary>
    /// <param name="directory">The directory for the changed configuration file.</param>
    public static string[] WithDefaultRuntime(string directory)
    {
        var configuration = ReadConfiguration();
        foreach (var name in PackageSettings) SettingsIn(configuration).Remove(name);
        var file = Path.Combine(Directory.CreateDirectory(directory).FullName, "defaults.runtimeconfig.json");
        File.WriteAllText(file, configuration.ToJsonString());
        return ["exec", "--runtimeconfig", file, typeof(ServerHost).Assembly.Location];
    }

    static JsonNode ReadConfiguration() =>
        JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(typeof(ServerHost).Assembly.Location, "runtimeconfig.json")))!;

    static JsonObject SettingsIn(JsonNode configuration) => configuration["runtimeOptions"]!["configProperties"]!.AsObject();

    static IEnumerable<string> ConfiguredSettings() => SettingsIn(ReadConfiguration())
        .Where(s => s.Key.Split('.') is ["System", "GC" or "Threading", ..] || s.Key.Contains("Tiered", StringComparison.Ordinal))
        .Select(s => $"{s.Key}={s.Value}");

    static IEnumerable<string> EnvironmentSettings()
    {
        string[] prefixes = ["DOTNET_GC", "DOTNET_TC_", "DOTNET_Tiered", "DOTNET_ThreadPool", "DOTNET_ReadyToRun", "DOTNET_PerfMap"];
        return Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            .Order(StringComparer.Ordinal)
            .Select(name => $"{name}={Environment.GetEnvironmentVariable(name)}");
    }
}
