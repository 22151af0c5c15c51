using System.Diagnostics;
using System.Globalization;
using System.Text;
using Edge.Contracts;
using EdgeAgent.Wasm;
using Wasmtime;

namespace EdgeAgent;

/// <summary>Tools for function authors: runs a function as an agent would, without starting an agent. The default function limits apply.</summary>
public static class Workbench
{
    static readonly RegisterFunction Usual = new() { Name = "" };

    /// <summary>Assembles a module from the WebAssembly text format.</summary>
    /// <returns>The path of the module, next to the source file.</returns>
    public static string Assemble(string file)
    {
        var module = Path.ChangeExtension(file, ".wasm");
        File.WriteAllBytes(module, Module.ConvertText(File.ReadAllText(file)));
        return module;
    }

    /// <summary>Sends one request to a function and prints the response.</summary>
    /// <param name="file">A module in binary or text format.</param>
    /// <param name="request">The optional method, path and body. The default is GET / with no body.</param>
    /// <param name="output">Receives the response.</param>
    public static void Try(string file, string[] request, TextWriter output)
    {
        using var host = new WasmHost();
        using var module = Load(host, file);
        using var instance = Start(host, module);
        var answer = instance.Call(new FunctionRequest
        {
            Method = request.ElementAtOrDefault(0) ?? "GET",
            Path = request.ElementAtOrDefault(1) ?? "/",
            Body = Encoding.UTF8.GetBytes(request.ElementAtOrDefault(2) ?? ""),
        }.ToJson().Span);
        output.WriteLine(answer.Status);
        foreach (var (name, value) in answer.Headers) output.WriteLine($"{name}: {value}");
        output.WriteLine();
        output.WriteLine(Encoding.UTF8.GetString(answer.Body.Span));
    }

    /// <summary>Measures the latency of the function's health check on an existing instance (hot) and on a newly created one (cold).</summary>
    public static void Measure(string file, TextWriter output)
    {
        const int calls = 2000;
        using var host = new WasmHost();
        using var module = Load(host, file);
        using var hot = Start(host, module);
        var request = FunctionRequest.Check.ToJson();
        Tell("hot", () => hot.Call(request.Span));
        Tell("cold", () =>
        {
            using var cold = Start(host, module);
            cold.Call(request.Span);
        });

        void Tell(string name, Action call)
        {
            for (var i = 0; i < calls; i++) call();
            var took = new double[calls];
            for (var i = 0; i < calls; i++)
            {
                var began = Stopwatch.GetTimestamp();
                call();
                took[i] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            }

            Array.Sort(took);
            var (median, most) = (took[calls / 2], took[calls * 99 / 100]);
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name,-5} median {median:0.000} ms, 99 % below {most:0.000} ms"));
        }
    }

    static Module Load(WasmHost host, string file) =>
        file.EndsWith(".wat", StringComparison.Ordinal)
            ? Module.FromText(host.Engine, file, File.ReadAllText(file))
            : Module.FromBytes(host.Engine, file, File.ReadAllBytes(file));

    static FunctionInstance Start(WasmHost host, Module module) => new(host, module, Usual.Entrypoint, Usual.MemoryPages, Usual.MaxExecutionMs);
}
