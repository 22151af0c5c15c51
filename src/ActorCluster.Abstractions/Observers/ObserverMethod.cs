using System.Reflection;
using ActorCluster.Observers;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>Describes a method of an observer interface. Its wire name omits the interface, because a notification names its object.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ObserverMethod
{
    readonly string[] _aliases;

    private protected ObserverMethod(MethodInfo method, string name) =>
        (Name, _aliases) = (name, [.. method.GetCustomAttributes<WireAliasAttribute>().Select(alias => alias.Name)]);

    /// <summary>Adds a notification to the running turn, and returns false if there is none. Only a process that hosts grains sets it.</summary>
    internal static Func<ObserverId, string, ByteString, bool>? TryRecord { get; set; }

    internal string Name { get; }

    internal static InvalidOperationException OutsideTurn(string method) =>
        new($"The observer method {method} was called outside a grain's turn. Call it from a grain method, a timer or a reminder.");

    internal bool Accepts(string name) => name == Name || _aliases.Contains(name);

    /// <summary>Deserializes the arguments, binds the grain references in them to a caller, and calls the method.</summary>
    internal abstract ValueTask InvokeAsync(object target, ByteString arguments, IGrainCaller caller, CancellationToken ct);
}

/// <summary>Describes a method of an observer interface, with the type that holds its arguments.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ObserverMethod<TMessage> : ObserverMethod
{
    readonly GrainFormat<TMessage> _format;
    readonly Func<object, TMessage, CancellationToken, ValueTask> _invoke;

    /// <param name="contract">The observer interface.</param>
    /// <param name="method">A method that the interface declares or inherits.</param>
    /// <param name="name">The method's wire name.</param>
    /// <param name="invoke">Calls the method on an object.</param>
    public ObserverMethod(Type contract, MethodInfo method, string name, Func<object, TMessage, CancellationToken, ValueTask> invoke)
        : base(method, name)
    {
        var codec = new ArgumentCodec<TMessage>(new MethodContract(contract, method));
        (_format, _invoke) = (new(codec.FormatName, codec.Write, bytes => codec.Read(bytes).Message), invoke);
    }

    /// <summary>Queues a call of the method, which is sent if the running turn succeeds.</summary>
    public void Notify(ObserverReference observer, TMessage message)
    {
        if (TryRecord?.Invoke(observer.Id, Name, _format.Write(message)) != true) throw OutsideTurn(Name);
    }

    internal override ValueTask InvokeAsync(object target, ByteString arguments, IGrainCaller caller, CancellationToken ct) =>
        _invoke(target, ReferenceCodec.ReadReply(_format, arguments, caller), ct);
}
