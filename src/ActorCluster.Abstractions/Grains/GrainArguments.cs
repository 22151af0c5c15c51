namespace ActorCluster;

/// <summary>Creates the format in which generated references send the arguments of a grain method.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GrainArguments
{
    /// <summary>Returns the format of a method's arguments.</summary>
    /// <typeparam name="TMessage"><c>Empty</c> for no parameters, the type of a single parameter, or a record of several.</typeparam>
    /// <param name="contract">The grain interface.</param>
    /// <param name="method">The C# name of a method that the interface declares or inherits.</param>
    public static GrainFormat<TMessage> Format<TMessage>(Type contract, string method)
    {
        var codec = new ArgumentCodec<TMessage>(new MethodContract(contract, method));
        return new(codec.FormatName, codec.Write, bytes => codec.Read(bytes).Message) { Method = codec.Method.Method, Contract = contract };
    }
}
