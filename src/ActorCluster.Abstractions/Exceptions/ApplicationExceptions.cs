using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Carries exceptions that have the <see cref="GrainExceptionAttribute"/> from a grain to its caller.</summary>
static class ApplicationExceptions
{
    const int MaxFieldBytes = 8 * 1024;
    const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConstructorInfo BaseConstructor = typeof(Exception).GetConstructor([typeof(string), typeof(Exception)])!;

    /// <summary>Holds only types that were found, so the names that a peer sends cannot make it grow.</summary>
    static readonly ConcurrentDictionary<string, Type> Found = new(StringComparer.Ordinal);

    public static bool IsOptedIn(Type type) => type.IsDefined(typeof(GrainExceptionAttribute), inherit: true);

    /// <summary>Returns the fields of an exception as a JSON object, or an empty string when the caller is not to rebuild it.</summary>
    public static string WriteFields(Exception error)
    {
        var type = error.GetType();
        if (!IsOptedIn(type)) return "";
        try
        {
            var fields = new JsonObject();
            var serializer = GrainJsonAttribute.SerializerOf(type);
            // Each value is a string, because the serializer's notes may follow its JSON.
            foreach (var (key, field) in KeyedFieldsOf(type))
                fields[key] = Encoding.UTF8.GetString(serializer.Write(field.FieldType, field.GetValue(error)));
            var json = fields.ToJsonString();
            return Encoding.UTF8.GetByteCount(json) <= MaxFieldBytes ? json : "";
        }
        catch (Exception e) when (IsUnserializable(e))
        {
            return ""; // The caller still gets the failure, with the exception's type, message and stack trace.
        }
    }

    /// <summary>Returns what the caller of a grain is to throw: the application's own exception if it is opted in, or else the failure.</summary>
    public static Exception ToThrow(RequestFailedException failed, Failure failure)
    {
        if (failure is not { Code: ErrorCode.GrainFailed, Exception: { Fields.Length: > 0 } detail } || Find(detail.Type) is not { } type)
            return failed;
        try
        {
            // No constructor of the application runs, so an exception may have any constructors.
            var error = (Exception)RuntimeHelpers.GetUninitializedObject(type);
            BaseConstructor.Invoke(error, [detail.Message, failed]);
            var fields = JsonNode.Parse(detail.Fields)!.AsObject();
            var serializer = GrainJsonAttribute.SerializerOf(type);
            foreach (var (key, field) in KeyedFieldsOf(type))
            {
                if (fields[key]?.GetValue<string>() is { } json)
                    field.SetValue(error, serializer.Read(field.FieldType, Encoding.UTF8.GetBytes(json)));
            }

            return ExceptionDispatchInfo.SetRemoteStackTrace(error, detail.StackTrace);
        }
        catch (Exception e) when (IsUnserializable(e))
        {
            return failed;
        }
    }

    /// <summary>Returns the exception classes that have a name. It searches the loaded assemblies only, so a name cannot load one.</summary>
    public static IEnumerable<Type> LoadedTypesOf(string name)
    {
        if (name.Length == 0 || !name.All(c => char.IsLetterOrDigit(c) || c is '.' or '_' or '+')) return [];
        return AppDomain.CurrentDomain.GetAssemblies()
            .Select(assembly => assembly.GetType(name, throwOnError: false))
            .OfType<Type>()
            .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(Exception)));
    }

    static Type? Find(string name)
    {
        if (Found.TryGetValue(name, out var known)) return known;
        var type = LoadedTypesOf(name).FirstOrDefault(IsOptedIn);
        return type is null ? null : Found.GetOrAdd(name, type);
    }

    /// <summary>The fields that the application declared. Those of .NET's own exception classes are represented by the message.</summary>
    static IEnumerable<FieldInfo> FieldsOf(Type type) => type.Namespace?.Split('.')[0] is "System"
        ? []
        : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType!));

    /// <summary>
    /// A class can share its name, and that of a field, with a base class. The base class keeps the plain key, under which earlier releases send
    /// its value.
    /// </summary>
    static IEnumerable<(string Key, FieldInfo Field)> KeyedFieldsOf(Type type) =>
        from namesakes in FieldsOf(type).GroupBy(field => $"{field.DeclaringType!.Name}.{field.Name}")
        from field in namesakes.Reverse().Index()
        select (field.Index == 0 ? namesakes.Key : $"{namesakes.Key}#{field.Index}", field.Item);

    static bool IsUnserializable(Exception e) =>
        e is JsonException or NotSupportedException or InvalidOperationException or InvalidDataException or ArgumentException or NotDeployedException;
}
