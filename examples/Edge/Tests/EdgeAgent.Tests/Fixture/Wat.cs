using System.Security.Cryptography;
using Edge.Contracts;
using Wasmtime;

namespace EdgeAgent.Tests.Fixture;

/// <summary>Builds modules from WebAssembly text, and their control-plane metadata.</summary>
static class Wat
{
    public static byte[] Sample(string name) =>
        Module.ConvertText(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "functions", name + ".wat")));

    /// <summary>Builds a function that runs the given code and returns a constant response.</summary>
    public static byte[] Answering(string answer, string code = "", string imports = "") => Module.ConvertText($"""
        (module
          {imports}
          (memory (export "memory") 1)
          (data (i32.const 0) "{answer.Replace("\n", "\\n", StringComparison.Ordinal)}")
          (func (export "alloc") (param i32) (result i32) (i32.const 4096))
          (func (export "handle") (param $request i32) (param $length i32) (result i64)
            {code}
            (i64.const {answer.Length})))
        """);

    public static FunctionVersion Describe(
        byte[] module, string id = "hello", int version = 1, int pages = 16, int milliseconds = 20_000, FunctionQuota? quota = null) => new()
        {
            FunctionId = id,
            Version = version,
            Hash = Convert.ToHexStringLower(SHA256.HashData(module)),
            SizeBytes = module.Length,
            Entrypoint = "handle",
            MemoryPages = pages,
            MaxExecutionMs = milliseconds,
            Quota = quota ?? new FunctionQuota(),
        };
}
