using System.Reflection;
using System.Reflection.Emit;
using ActorCluster.Serialization;
using NativeImport;

namespace ActorCluster.DiskStore;

/// <summary>
/// Gives the binding a library that is already loaded. Its own importer would run any file of the right name in the working directory, and it has
/// no setting for that. Changing the working directory would affect the application's threads, and checking it first would leave a race.
/// </summary>
sealed class LoadedLibraryImporter(INativeLibImporter original, nint library) : INativeLibImporter
{
    /// <returns>False if the binding has changed, so that its importer cannot be replaced.</returns>
    public static bool TryInstall(nint library)
    {
        const BindingFlags hidden = BindingFlags.Static | BindingFlags.NonPublic;
        if (typeof(Importers).GetProperty(OperatingSystem.IsWindows() ? "WindowsShared" : "PosixShared", hidden) is not { } property) return false;
        var field = Array.Find(typeof(Importers).GetFields(hidden), each => CompilerNames.IsBackingField(each, property));

        // The field is a Lazy of a private class, whose value the binding uses only as the interface. That holds only for a class that is not
        // sealed, because the compiler could otherwise bypass the interface.
        if (field?.FieldType is not { GenericTypeArguments: [{ IsSealed: false, IsValueType: false }] } type
            || type.GetGenericTypeDefinition() != typeof(Lazy<>))
        {
            return false;
        }

        // Reflection cannot set a static field that is read-only.
        var importer = new LoadedLibraryImporter(Current(), library);
        var setter = new DynamicMethod("SetImporter", returnType: null, [typeof(object)], typeof(Importers), skipVisibility: true);
        var code = setter.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Stsfld, field);
        code.Emit(OpCodes.Ret);
        setter.CreateDelegate<Action<object>>()(new Lazy<INativeLibImporter>(importer));
        return Current() == importer;
    }

    public nint LoadLibrary(string name) => library;

    public nint GetProcAddress(nint lib, string entryPoint) => original.GetProcAddress(lib, entryPoint);

    public void FreeLibrary(nint lib) => original.FreeLibrary(lib);

    public string Translate(string name, string suffix = "") => original.Translate(name, suffix);

    public object GetDelegate(nint lib, string entryPoint, Type delegateType) => original.GetDelegate(lib, entryPoint, delegateType);

    static INativeLibImporter Current() => OperatingSystem.IsWindows() ? Importers.Windows : Importers.Posix;
}
