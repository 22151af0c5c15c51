using System.Diagnostics;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Emit;

namespace ActorCluster.Serialization.Tests;

/// <summary>A property that hot reload adds is stored. The runtime accepts updates only in a process that was started for them.</summary>
public sealed class HotReloadTests : IDisposable
{
    /// <summary>
    /// Writes a state, applies an update as the agent of <c>dotnet watch</c> does, and writes the state again with the same format.
    /// </summary>
    const string Program = """
        using System.IO; using System.Reflection; using System.Reflection.Metadata;
        public class State { public int Old { get; set; } = 1; /*added*/ }
        public static class Program
        {
            public static void Main(string[] args)
            {
                System.Runtime.Loader.AssemblyLoadContext.Default.Resolving += (_, name) =>
                    Assembly.LoadFrom(Path.Combine(args[0], name.Name + ".dll"));
                Run();
            }

            const BindingFlags Any = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

            static void Run()
            {
                var format = GrainFormat.Json<State>();
                var stored = format.Write(new State());
                MetadataUpdater.ApplyUpdate(typeof(State).Assembly, File.ReadAllBytes("metadata"), File.ReadAllBytes("il"), []);
                var handlers = AppDomain.CurrentDomain.GetAssemblies()
                    .SelectMany(a => a.GetCustomAttributes<MetadataUpdateHandlerAttribute>()).ToList();
                foreach (var step in new[] { "ClearCache", "UpdateApplication" })
                    foreach (var handler in handlers)
                        handler.HandlerType.GetMethod(step, Any, [typeof(Type[])])?.Invoke(null, [null]);
                var state = format.Read(stored);
                typeof(State).GetProperty("Added").SetValue(state, "kept");
                Console.Write(format.Write(format.Read(format.Write(state))).ToStringUtf8());
            }
        }
        """;

    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hot-reload");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_property_that_hot_reload_adds_is_stored()
    {
        var (before, after) = (Compile(Program), Compile(
            Program.Replace("/*added*/", "public string Added { get; set; }", StringComparison.Ordinal)));
        using var image = new MemoryStream();
        Assert.Empty(before.Emit(image).Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error));
        await File.WriteAllBytesAsync(PathOf("Reloaded.dll"), image.ToArray());
        using var module = ModuleMetadata.CreateFromImage(image.ToArray());
        var baseline = EmitBaseline.CreateInitialBaseline(before, module, _ => default, _ => default, hasPortableDebugInformation: true);
        var added = after.GetTypeByMetadataName("State")!.GetMembers("Added").Single();
        await using (FileStream metadata = File.Create(PathOf("metadata")), il = File.Create(PathOf("il")))
            Assert.True(after.EmitDifference(
                baseline, [new SemanticEdit(SemanticEditKind.Insert, null, added)], _ => false, metadata, il, Stream.Null).Success);

        var configuration = Path.ChangeExtension(typeof(HotReloadTests).Assembly.Location, "runtimeconfig.json");
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", ["exec", "--runtimeconfig", configuration, "Reloaded.dll", AppContext.BaseDirectory])
            {
                WorkingDirectory = _directory.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["DOTNET_MODIFIABLE_ASSEMBLIES"] = "debug" },
            })!;
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(output is ["""{"Old":1,"Added":"kept"}""", ""], string.Concat(output));
    }

    static Compilation Compile(string source)
    {
        var compilation = Compiler.Create("Reloaded", source, OptimizationLevel.Debug);
        return compilation.WithOptions(compilation.Options.WithOutputKind(OutputKind.ConsoleApplication));
    }

    string PathOf(string name) => Path.Combine(_directory.FullName, name);
}
