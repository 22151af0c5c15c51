using Wasmtime;

namespace EdgeControlPlane.Tests;

/// <summary>Modules as agents run them.</summary>
static class Modules
{
    public static byte[] Hello { get; } = Make("hello");

    /// <summary>Builds a module that returns a text. Different texts give different modules.</summary>
    public static byte[] Make(string text, string entrypoint = "handle", string more = "", int pages = 1) => Module.ConvertText($$"""
        (module
          (memory (export "memory") {{pages}})
          (data (i32.const 0) "{{text}}")
          (func (export "alloc") (param i32) (result i32) i32.const 1024)
          (func (export "{{entrypoint}}") (param i32 i32) (result i64) i64.const {{text.Length}})
          {{more}})
        """);
}
