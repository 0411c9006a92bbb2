package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.CreateAclsOptions;
import org.apache.kafka.clients.admin.CreateAclsResult;
import org.apache.kafka.clients.admin.DeleteAclsOptions;
import org.apache.kafka.clients.admin.DeleteAclsResult;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsResult;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListGroupsResult;
import org.apache.kafka.clients.admin.MemberAssignment;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupResult;
import org.apache.kafka.clients.admin.internals.CoordinatorKey;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adds the methods of Kafka's admin client that concern groups and who may see them. */
final class SimulatedGroupAdmin extends SimulatedAdmin {

    private static final Pattern USER = Pattern.compile("username=\"([^\"]*)\"");

    /** Null for an anonymous client. */
    private final String user;

    SimulatedGroupAdmin(Cluster cluster, Map<String, Object> settings) {
        super(cluster, settings);
        Object login = settings.getOrDefault(SaslConfigs.SASL_JAAS_CONFIG, "");
        Object protocol = settings.getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "");
        Matcher name = USER.matcher(login.toString());
        this.user = protocol.toString().startsWith("SASL") && name.find() ? name.group(1) : null;
    }

    // ---- groups ----

    public ListGroupsResult listGroups(ListGroupsOptions options) {
        KafkaFuture<Collection<GroupListing>> answer =
                one(
                        options,
                        () -> {
                            List<GroupListing> listings = new ArrayList<>();
                            cluster.groups()
                                    .forEach((name, group) ->
                                            listings.add(
                                                    new GroupListing(
                                                            name,
                                                            Optional.of(GroupType.CLASSIC),
                                                            "consumer",
                                                            Optional.of(group.state()))));
                            return listings;
                        });
        return AdminResults.make(ListGroupsResult.class, answer);
    }

    public DescribeConsumerGroupsResult describeConsumerGroups(
            Collection<String> groups, DescribeConsumerGroupsOptions options) {
        return new DescribeConsumerGroupsResult(each(groups, options, this::describe));
    }

    private ConsumerGroupDescription describe(String name) {
        cluster.requireDescribe(user, name);
        ConsumerGroup group = cluster.groups().get(name);
        if (group == null) {
            throw new GroupIdNotFoundException("Group " + name + " not found.");
        }
        List<MemberDescription> members = new ArrayList<>();
        for (GroupMember member : group.members()) {
            members.add(
                    new MemberDescription(
                            member.id(),
                            member.instance(),
                            Optional.empty(),
                            member.clientId(),
                            "/127.0.0.1",
                            new MemberAssignment(Set.copyOf(member.assignment().partitions())),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()));
        }
        return new ConsumerGroupDescription(
                name,
                members.isEmpty(),
                members,
                group.protocol(),
                GroupType.CLASSIC,
                group.state(),
                cluster.node,
                Set.of(),
                Optional.empty(),
                Optional.empty());
    }

    public RemoveMembersFromConsumerGroupResult removeMembersFromConsumerGroup(
            String name, RemoveMembersFromConsumerGroupOptions options) {
        KafkaFuture<Map<MemberIdentity, Errors>> answer =
                one(
                        options,
                        () -> {
                            Map<MemberIdentity, Errors> errors = new HashMap<>();
                            ConsumerGroup group = cluster.groups().get(name);
                            for (MemberToRemove member : options.members()) {
                                String instance = member.groupInstanceId();
                                boolean removed = group != null && group.remove(instance);
                                errors.put(
                                        new MemberIdentity()
                                                .setMemberId("")
                                                .setGroupInstanceId(instance),
                                        removed ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID);
                            }
                            return errors;
                        });
        return AdminResults.make(
                RemoveMembersFromConsumerGroupResult.class, answer, options.members());
    }

    // ---- committed offsets ----

    public ListConsumerGroupOffsetsResult listConsumerGroupOffsets(
            Map<String, ListConsumerGroupOffsetsSpec> groups,
            ListConsumerGroupOffsetsOptions options) {
        Map<CoordinatorKey, KafkaFuture<Map<TopicPartition, OffsetAndMetadata>>> answers =
                new HashMap<>();
        groups.forEach((name, wanted) ->
                answers.put(
                        CoordinatorKey.byGroupId(name),
                        one(options, () -> offsets(name, wanted.topicPartitions()))));
        return AdminResults.make(ListConsumerGroupOffsetsResult.class, answers);
    }

    private Map<TopicPartition, OffsetAndMetadata> offsets(
            String name, Collection<TopicPartition> wanted) {
        cluster.requireDescribe(user, name);
        ConsumerGroup group = cluster.groups().get(name);
        Map<TopicPartition, OffsetAndMetadata> committed =
                group == null ? Map.of() : group.offsets();
        Map<TopicPartition, OffsetAndMetadata> found = new HashMap<>();
        for (TopicPartition partition : wanted == null ? committed.keySet() : wanted) {
            found.put(partition, committed.get(partition));
        }
        return found;
    }

    public AlterConsumerGroupOffsetsResult alterConsumerGroupOffsets(
            String name,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            AlterConsumerGroupOffsetsOptions options) {
        KafkaFuture<Map<TopicPartition, Errors>> answer =
                one(
                        options,
                        () -> {
                            Map<TopicPartition, Errors> errors = new HashMap<>();
                            offsets.forEach((partition, offset) ->
                                    errors.put(partition, commit(name, partition, offset)));
                            return errors;
                        });
        return AdminResults.make(AlterConsumerGroupOffsetsResult.class, answer);
    }

    private Errors commit(String name, TopicPartition partition, OffsetAndMetadata offset) {
        try {
            cluster.group(name).commit(Map.of(partition, offset));
            return Errors.NONE;
        } catch (ApiException e) {
            return Errors.forException(e);
        }
    }

    // ---- permissions ----

    public CreateAclsResult createAcls(Collection<AclBinding> acls, CreateAclsOptions options) {
        Map<AclBinding, KafkaFuture<Void>> answers =
                each(
                        acls,
                        options,
                        acl -> {
                            cluster.acls.add(acl);
                            return null;
                        });
        return AdminResults.make(CreateAclsResult.class, answers);
    }

    public DeleteAclsResult deleteAcls(
            Collection<AclBindingFilter> filters, DeleteAclsOptions options) {
        Map<AclBindingFilter, KafkaFuture<DeleteAclsResult.FilterResults>> answers =
                each(filters, options, this::delete);
        return AdminResults.make(DeleteAclsResult.class, answers);
    }

    private DeleteAclsResult.FilterResults delete(AclBindingFilter filter) {
        Set<AclBinding> deleted = new HashSet<>(cluster.acls);
        deleted.removeIf(acl -> !filter.matches(acl));
        cluster.acls.removeAll(deleted);
        List<DeleteAclsResult.FilterResult> results =
                deleted.stream()
                        .map(acl ->
                                AdminResults.make(DeleteAclsResult.FilterResult.class, acl, null))
                        .toList();
        return AdminResults.make(DeleteAclsResult.FilterResults.class, results);
    }
}
