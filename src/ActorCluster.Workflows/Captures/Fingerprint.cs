using System.Collections;
using System.Dynamic;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Serialization;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows;

/// <summary>Describes a captured value at one moment. It is only compared, and never stored.</summary>
/// <param name="Data">The hash of its data.</param>
/// <param name="Handles">The hash of the identities of its services and handles, which differ between executions.</param>
/// <param name="HasServices">Whether it refers to a service.</param>
/// <param name="Rejected">The type of a part that is not data, or null.</param>
readonly record struct Fingerprint(ulong Data, ulong Handles, bool HasServices, Type? Rejected)
{
    public static Fingerprint Of(Variable variable, WorkflowData data) => new Reader(data).Read(variable.Value);

    /// <summary>
    /// The serializer writes the value. It must not run the code of a service, and it rejects a whole value for one delegate or exception, so such
    /// a value is divided into its parts.
    /// </summary>
    sealed class Reader(WorkflowData data)
    {
        const int ServiceDepth = 4;

        /// <summary>These types hold nothing that a step could pass to later code.</summary>
        static readonly Type[] HandleTypes =
        [
            typeof(Exception), typeof(IGrainCaller), typeof(ILogger), typeof(TimeProvider), typeof(TimeZoneInfo), typeof(CultureInfo),
            typeof(Encoding), typeof(JsonSerializerOptions), typeof(Task), typeof(TaskCompletionSource),
        ];

        static readonly TypeCache<StrongBox<bool>> AreHandles = new(static type => new(
            ObjectLayout.OfType(type).IsImmutable || type.Assembly == typeof(Workflow).Assembly || Array.Exists(HandleTypes, type.IsAssignableTo)
            || TypeRules.Is(type, typeof(TaskCompletionSource<>)) || TypeRules.Is(type, typeof(Lazy<>))));

        Queue<object?>? _unread;
        HashSet<object>? _visited;
        ulong _data;
        ulong _handles;
        bool _hasServices;

        /// <summary>After one rejection, the serializer gets only what cannot be divided. A long chain would otherwise take quadratic time.</summary>
        bool _divides;

        public Fingerprint Read(object? value)
        {
            do
            {
                try
                {
                    if (!TryAdd(value)) return Rejecting(value!);
                }
                catch (Exception e) when (!MemoryShortage.Caused(e))
                {
                    return Rejecting(value!); // Another thread is changing it.
                }
            }
            while (_unread?.TryDequeue(out value) == true);
            return new Fingerprint(_data, _handles, _hasServices, Rejected: null);
        }

        static Fingerprint Rejecting(object value) => new(Data: 0, Handles: 0, HasServices: true, value.GetType());

        static bool IsHandle(object value) => AreHandles.Of(value.GetType()).Value;

        /// <summary>Enumerating a query could run a service, so its sources and its lambdas stand for it.</summary>
        static bool IsQuery(object value) => value is IEnumerable and IEnumerator;

        static bool IsSource(FieldInfo field) => field.IsInitOnly || CompilerNames.IsIteratorArgument(field);

        static bool HasElements(object value) => DataShape.Of(value.GetType()).Kind is DataKind.Sequence or DataKind.Set
            ? value is not ValueType || !value.Equals(CodecCatalog.DefaultOf(value.GetType()))
            : value is Array or ExpandoObject || (value is IEnumerable and not IQueryable && DataShape.IsIn(value.GetType(), "System.Linq"));

        static IEnumerable<object?> PartsOf(object value, int maxElements)
        {
            if (IsQuery(value)) return MemberDiscovery.FieldsOf(value.GetType()).Where(IsSource).Select(field => field.GetValue(value));
            var fields = value is ValueType ? DataShape.Of(value.GetType()).Fields : WatchedType.Of(value).Fields;
            var parts = fields.Select(field => field.GetValue(value));
            return HasElements(value) ? parts.Concat(((IEnumerable)value).Cast<object?>().Take(maxElements)) : parts;
        }

        bool TryAdd(object? value)
        {
            var shape = DataShape.Of(value?.GetType() ?? typeof(string));
            if (value is null) Add(0);
            else if (shape.IsScalar) Add(HashOfValue(value));
            else if (data.IsService(value)) AddService(value);
            else if (shape.Kind == DataKind.Value) Add(HashOfValue(value));
            else if (IsHandle(value)) AddHandle(value);
            else if (shape.Kind == DataKind.Opaque && !IsQuery(value) && !HasElements(value)) return value is not IDisposable && TrySerialize(value);
            else if (IsOfLibrary(value, shape) && !HoldsMoreThanData(value, ServiceDepth)) return TrySerialize(value);
            else if (_divides || shape.Kind == DataKind.Opaque || HoldsMoreThanData(value, ServiceDepth) || !TrySerialize(value)) Divide(value);
            return true;
        }

        /// <summary>The private fields of a library's class can be caches that change only now and then, so it is rejected every time.</summary>
        bool IsOfLibrary(object value, DataShape shape) => shape.Kind == DataKind.Object && !ObjectLayout.Of(value).IsContainer
            && !data.IsOfApplication(value) && !value.GetType().IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

        static ulong HashOfValue(object value) => value is byte[] bytes ? SerializedHash.Of(bytes) : StableHash.Of(DataShape.TextOf(value));

        void Add(ulong hash) => _data = DataHasher.Combine(_data + 1, hash);

        void AddIdentity(object value) => _handles = DataHasher.Combine(_handles + 1, (ulong)RuntimeHelpers.GetHashCode(value));

        void AddService(object service)
        {
            _hasServices = true;
            AddIdentity(service);
        }

        void AddHandle(object handle)
        {
            if (handle is ValueType) return;
            AddIdentity(handle);
            if (handle is Task { IsCompletedSuccessfully: true } && handle.GetType().GetProperty(nameof(Task<>.Result)) is { } result)
                Enqueue(handle, result.PropertyType.IsValueType ? [] : [result.GetValue(handle)]);
            if (handle is not Delegate code) return;
            var captured = data.CapturesOf(code);
            _hasServices |= captured.HasServices;
            Enqueue(handle, captured.Variables.Where(variable => variable.CanChange).Select(variable => variable.Value));
        }

        void Divide(object value) => Enqueue(value, PartsOf(value, int.MaxValue));

        void Enqueue(object owner, IEnumerable<object?> parts)
        {
            if (!(_visited ??= new(ReferenceEqualityComparer.Instance)).Add(owner)) return;
            _unread ??= new();
            foreach (var part in parts) _unread.Enqueue(part);
            Add((ulong)_unread.Count);
        }

        /// <summary>The serializer leaves out a private resource that a constructor restores, so it would not show a change of one.</summary>
        bool HoldsMoreThanData(object value, int depth)
        {
            if (value is Workflow) return true;
            if (depth == 0 || LibraryContracts.Covers(value.GetType()) || value is Google.Protobuf.IMessage) return false;
            foreach (var part in PartsOf(value, maxElements: 1))
            {
                if (part is null || TypeRules.IsReplaceable(part.GetType())) continue;
                var shape = DataShape.Of(part.GetType());
                if (shape.Kind == DataKind.Value) continue;
                if (data.IsService(part) || (shape.Kind == DataKind.Opaque ? shape.IsResource : HoldsMoreThanData(part, depth - 1))) return true;
            }

            return false;
        }

        bool TrySerialize(object value)
        {
            var hash = data.Serialized.TryOf(value);
            if (hash is null) _divides = true;
            else Add(hash.Value);
            return hash is not null;
        }
    }
}
