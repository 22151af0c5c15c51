namespace ActorCluster.Protocol.Links;

partial class LinkMessage
{
    /// <summary>Gets or sets the stamp of the frame in which a member has sent this request, or null. It is not serialized or cloned.</summary>
    public SupportStamp? Stamp { get; set; }
}
