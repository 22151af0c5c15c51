using System.Security.Cryptography;
using Wasmtime;

namespace EdgeControlPlane;

/// <param name="Hash">The SHA-256 hash of the module.</param>
/// <param name="SizeBytes">The module's size.</param>
/// <param name="Exports">The sorted names of the exported functions.</param>
public sealed record ModuleFacts(string Hash, long SizeBytes, IReadOnlyList<string> Exports);

/// <summary>
/// Checks that agents can run a module: it must export <c>memory</c>, <c>alloc(len) -> ptr</c> and the entry point <c>(ptr, len) -> i64</c>, and
/// import only WASI and <c>edge.http_fetch</c>.
/// </summary>
public sealed class ModuleChecker : IDisposable
{
    public const int MaxBytes = 16 << 20;
    const string Wasi = "wasi_snapshot_preview1";

    readonly Engine _engine = new();

    /// <exception cref="InvalidRequestException">Agents cannot run the module.</exception>
    public ModuleFacts Check(byte[] bytes, RegisterFunction function)
    {
        if (Module.Validate(_engine, bytes) is { } problem) throw Wrong($"is not a valid WebAssembly module: {problem}");
        using var module = Module.FromBytes(_engine, function.Name, bytes);
        if (module.Imports.FirstOrDefault(i => i.ModuleName != Wasi && (i.ModuleName, i.Name) != ("edge", "http_fetch")) is { } import)
            throw Wrong($"imports {import.ModuleName}.{import.Name}; agents provide only {Wasi} and edge.http_fetch");
        CheckFunction(module, "alloc", [ValueKind.Int32], ValueKind.Int32);
        CheckFunction(module, function.Entrypoint, [ValueKind.Int32, ValueKind.Int32], ValueKind.Int64);
        var memory = module.Exports.OfType<MemoryExport>().FirstOrDefault(m => m.Name == "memory")
            ?? throw Wrong("does not export its memory as 'memory'");
        if (memory.Minimum > function.MemoryPages)
            throw Wrong($"begins with {memory.Minimum} pages of memory; memory_pages allows {function.MemoryPages}");
        var exports = module.Exports.OfType<FunctionExport>().Select(e => e.Name).Order(StringComparer.Ordinal);
        return new ModuleFacts(Convert.ToHexStringLower(SHA256.HashData(bytes)), bytes.Length, [.. exports]);
    }

    public void Dispose() => _engine.Dispose();

    static void CheckFunction(Module module, string name, ValueKind[] takes, ValueKind returns)
    {
        var function = module.Exports.OfType<FunctionExport>().FirstOrDefault(e => e.Name == name)
            ?? throw Wrong($"does not export a function '{name}'");
        var (has, wanted) = (Shape(function.Parameters, function.Results), Shape(takes, [returns]));
        if (has != wanted) throw Wrong($"exports '{name}' as {has}; expected {wanted}");
    }

    static string Shape(IEnumerable<ValueKind> takes, IEnumerable<ValueKind> returns) =>
        $"({string.Join(", ", takes)}) -> ({string.Join(", ", returns)})";

    static InvalidRequestException Wrong(string text) => new("file", text);
}
