using Edge.Contracts;
using EdgeAgent.Cache;
using Wasmtime;

namespace EdgeAgent.Wasm;

/// <summary>Loads modules from the cache and stores their compiled code, so that they start quickly after a restart.</summary>
public sealed class ModuleStore(WasmHost host, ArtifactCache cache)
{
    /// <returns>The module, or null if it must be downloaded first.</returns>
    /// <exception cref="FunctionException">The artifact is not a valid WebAssembly module.</exception>
    public Module? Load(FunctionVersion version)
    {
        if (cache.Read(version) is not { } wasm) return null;
        return Restore(version) ?? Compile(version, wasm);
    }

    Module? Restore(FunctionVersion version)
    {
        if (cache.ReadCompiled(version) is not { } code) return null;
        try
        {
            return Module.Deserialize(host.Engine, version.FunctionId, code);
        }
        catch (WasmtimeException)
        {
            // The code was compiled by a different version of Wasmtime.
            return null;
        }
    }

    Module Compile(FunctionVersion version, byte[] wasm)
    {
        try
        {
            var module = Module.FromBytes(host.Engine, version.FunctionId, wasm);
            cache.WriteCompiled(version, module.Serialize());
            return module;
        }
        catch (WasmtimeException e)
        {
            throw new FunctionException(FunctionFault.Unusable, $"the artifact is not a supported WebAssembly module: {e.Reason()}", e);
        }
    }
}
