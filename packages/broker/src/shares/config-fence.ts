/** Keeps a partition leader from serving a group before it has the configs that the coordinator has (SH54). */
import { configOf, type MetadataImage } from "@vitrine/metadata";
import { numbersTag, QUEUE_TAG, type ReadShareGroupStateResponse, tagNumbers } from "@vitrine/protocol/types";

type Tagged = Pick<ReadShareGroupStateResponse, "unknownTags">;

export function configFence(image: MetadataImage, groupId: string): Tagged {
  const { size } = configOf(image, "group", groupId);
  return size === 0 ? {} : { unknownTags: [numbersTag(QUEUE_TAG, [image.offset, size])] };
}

/** Also compares the config count, so that a leader that lacks only unrelated metadata can still serve the group. */
export function isBehindFence(response: Tagged, image: MetadataImage, groupId: string): boolean {
  const [offset = 0, configCount] = tagNumbers(response, QUEUE_TAG) ?? [];
  return image.offset < offset && configOf(image, "group", groupId).size !== configCount;
}
